#include "config/typed.h"
#include "lib/line.h"

#include <ctype.h>
#include <stdcountof.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool
tl_typed_blank (char c)
{
  return c == ' ' || (c >= '\t' && c <= '\r');
}

int
tl_typed_compare (const char *text, const char *word)
{
  int a, b;

  do {
    a = *text == '_' ? '-' : tolower ((unsigned char)*text);
    b = (unsigned char)*word++;
  } while (*text++ && a == b);
  return a - b;
}

/* ---- Characters ---- */

static const struct {
  int32_t first, last;
  const char *name;
  bool quote; /* wrong only where a word begins */
} odd[] = {
    {0xa0, 0xa0, "a no-break space", false},
    {0xab, 0xab, "a typographic quote", true},
    {0xad, 0xad, "a soft hyphen", false},
    {0x1680, 0x1680, "an odd space", false},
    {0x2000, 0x200a, "an odd space", false},
    {0x200b, 0x200f, "an invisible character", false},
    {0x2018, 0x201f, "a typographic quote", true},
    {0x2028, 0x202e, "an invisible character", false},
    {0x202f, 0x202f, "a no-break space", false},
    {0x205f, 0x205f, "an odd space", false},
    {0x2060, 0x206f, "an invisible character", false},
    {0x3000, 0x3000, "a wide space", false},
    {0xfeff, 0xfeff, "a byte order mark", false},
};

const char *
tl_typed_odd (const char *text, char *space, size_t space_size)
{
  bool begins = true;

  while (*text) {
    int32_t code = tl_utf8_code (text);

    if (code == -1)
      return "there is a character that is not UTF-8; save or type it as UTF-8";
    for (unsigned i = 0; i < countof (odd); i++)
      if (code >= odd[i].first && code <= odd[i].last &&
          (begins || !odd[i].quote)) {
        snprintf (space, space_size,
                  "there is %s (U+%04X); take it out, or type a plain one",
                  odd[i].name, (unsigned)code);
        return space;
      }
    begins = code == ' ' || code == '\t';
    text += tl_utf8_length (*text);
  }
  return NULL;
}

/* ---- Comments and quotes ---- */

/* Does a comment begin at C, which is outside of quotes? */
static bool
is_comment (const char *text, const char *c, bool in_file)
{
  return (*c == '#' || (*c == ';' && in_file)) && c > text &&
         tl_typed_blank (c[-1]);
}

static void
trim_end (char *text)
{
  size_t length = strlen (text);

  while (length > 0 && tl_typed_blank (text[length - 1]))
    length--;
  text[length] = '\0';
}

static void
trim (char *text)
{
  const char *begin = text;

  trim_end (text);
  while (tl_typed_blank (*begin))
    begin++;
  memmove (text, begin, strlen (begin) + 1);
}

static const char *
clean_plain (char *text, bool in_file, size_t *comment)
{
  char *begin = text, *end = NULL, *c;

  while (tl_typed_blank (*begin))
    begin++;
  if (*begin == '"' || *begin == '\'') {
    end = strchr (begin + 1, *begin);
    if (!end)
      return "the quote is not closed";
  }
  for (c = end ? end + 1 : begin; *c && !is_comment (text, c, in_file); c++)
    if (end && !tl_typed_blank (*c))
      return "there is text after the quotes";
  *comment = (size_t)(c - text);
  *(end ?: c) = '\0';
  if (end)
    memmove (text, begin + 1, (size_t)(end - begin));
  return NULL;
}

/* The end of the quotes that begin at C, as a shell reads them; NULL: they are
 * not closed.
 */
static char *
closing (char *c)
{
  char quote = *c++;

  for (; *c && *c != quote; c++)
    if (quote == '"' && *c == '\\' && c[1])
      c++;
  return *c ? c : NULL;
}

/* A whole command in quotes is to a shell one word, the path of a program.
 * Where there is none of that name, the quotes were meant for the value.
 */
static const char *
unwrap (char *text)
{
  char *inner, *to;

  if ((*text != '"' && *text != '\'') || closing (text)[1] != '\0' ||
      !strpbrk (text, " \t"))
    return NULL;
  inner = to = malloc (strlen (text));
  if (!inner)
    return "out of memory";
  for (const char *c = text + 1; c[1]; c++) {
    if (*text == '"' && *c == '\\' && (c[1] == '"' || c[1] == '\\'))
      c++;
    *to++ = *c;
  }
  *to = '\0';
  if (access (inner, F_OK) == -1)
    strcpy (text, inner);
  free (inner);
  return NULL;
}

static const char *
clean_command (char *text, bool in_file, size_t *comment)
{
  char *c;

  for (c = text; *c && !is_comment (text, c, in_file); c++) {
    if (*c == '\\') {
      if (!*++c)
        return "a line cannot be continued with a backslash: write it in one";
    } else if (*c == '"' || *c == '\'') {
      c = closing (c);
      if (!c)
        return "a quote is not closed";
    }
  }
  *comment = (size_t)(c - text);
  *c = '\0';
  trim (text);
  return unwrap (text);
}

const char *
tl_typed_clean (char *text, bool command, bool in_file, char *space,
                size_t space_size)
{
  const char *bad;
  size_t comment;

  /* What stands before the value tells a comment from one that begins so. */
  trim_end (text);
  bad = (command ? clean_command : clean_plain) (text, in_file, &comment);
  trim (text);
  return bad ? bad : tl_typed_odd (text, space, space_size);
}

const char *
tl_typed_rest (const char *text, bool command, bool in_file)
{
  size_t comment = strlen (text);
  char *copy = strdup (text);
  const char *c;

  if (!copy)
    return strpbrk (text, ";#");
  (command ? clean_command : clean_plain) (copy, in_file, &comment);
  free (copy);
  c = text + comment + strspn (text + comment, "; \t\v\f");
  c += strspn (c, "#");
  return *c && !tl_typed_blank (*c) ? text + comment : NULL;
}

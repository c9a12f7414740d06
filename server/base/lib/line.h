/* Words of others in a message of ours.  Pure, any thread. */
#ifndef TWINLOG_LIB_LINE_H
#define TWINLOG_LIB_LINE_H

#include <stdcountof.h>
#include <stdint.h>
#include <string.h>

#define TL_REASON 256 /* why something failed, in one line */

/* The bytes of a UTF-8 character that begins with FIRST; 0 if none does. */
static inline unsigned
tl_utf8_length (char first)
{
  unsigned char c = (unsigned char)first;

  return c < 0x80       ? 1
         : c >> 5 == 6  ? 2
         : c >> 4 == 14 ? 3
         : c >> 3 == 30 ? 4
                        : 0;
}

/* The code of the character at TEXT; -1: it is not UTF-8. */
static inline int32_t
tl_utf8_code (const char *text)
{
  static const int32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
  const unsigned char *c = (const unsigned char *)text;
  unsigned length = tl_utf8_length (*text);
  int32_t code = length == 1 ? *c : *c & (0x7f >> length);

  for (unsigned i = 1; i < length; i++) {
    if (c[i] >> 6 != 2)
      return -1;
    code = code << 6 | (c[i] & 0x3f);
  }
  if (!length || code < least[length] || code > 0x10ffff ||
      (code >= 0xd800 && code <= 0xdfff))
    return -1;
  return code;
}

/* Control characters, line separators and bidirectional controls are not
 * printable.  Neither are noncharacters, which the journal takes for binary.
 */
static inline bool
tl_is_printable (int32_t code)
{
  static const int32_t ranges[][2] = {
      {-1, 0x1f},       {0x7f, 0x9f},     {0x61c, 0x61c},  {0x200e, 0x200f},
      {0x2028, 0x202e}, {0x2066, 0x2069}, {0xfdd0, 0xfdef}};

  for (size_t i = 0; i < countof (ranges); i++)
    if (code >= ranges[i][0] && code <= ranges[i][1])
      return false;
  return (code & 0xfffe) != 0xfffe;
}

/* Copy as many whole characters of TEXT as fit into SIZE bytes of BUFFER, which
 * may be TEXT.  Each invalid byte becomes a '?', and so does each character
 * that is not printable, except for a tab with KEEP_TABS.
 */
static inline const char *
tl_copy_printable (const char *text, char *buffer, size_t size, bool keep_tabs)
{
  size_t used = 0;

  while (*text && used + (tl_utf8_length (*text) ?: 1) < size) {
    int32_t code = tl_utf8_code (text);
    unsigned length = code == -1 ? 1 : tl_utf8_length (*text);

    if (tl_is_printable (code) || (keep_tabs && code == '\t')) {
      memmove (buffer + used, text, length);
      used += length;
    } else
      buffer[used++] = '?';
    text += length;
  }
  buffer[used] = '\0';
  return buffer;
}

/* Make TEXT one line of UTF-8, with nothing that a terminal would obey. */
static inline void
tl_one_line (char *text)
{
  tl_copy_printable (text, text, SIZE_MAX, true);
}

#define TL_SHELL_WORD 520 /* bytes; any name of a dataset fits */

/* TEXT as one word of a command that a user can paste.  A quoted word is in
 * WORD, and is cut if it does not fit.
 */
static inline const char *
tl_shell_word (const char *text, char word[TL_SHELL_WORD])
{
  static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789"
                              "ABCDEFGHIJKLMNOPQRSTUVWXYZ@%_+=:,./-";
  size_t used = 0;

  if (text[0] && !text[strspn (text, plain)])
    return text;
  word[used++] = '\'';
  for (; *text && used + 6 <= TL_SHELL_WORD; text++) {
    size_t length = *text == '\'' ? 4 : 1;

    memcpy (word + used, *text == '\'' ? "'\\''" : text, length);
    used += length;
  }
  memcpy (word + used, "'", 2);
  return word;
}

/* The same, valid until the end of the enclosing block. */
#define SHELL_WORD(text) tl_shell_word (text, (char[TL_SHELL_WORD]){0})

#endif

#include "help.h"

#include "config/table.h"

#include <stdio.h>
#include <string.h>

#define INDENT 19
#define WIDTH 58

static void
describe (FILE *stream, const struct tl_parameter *row)
{
  bool bare = row == &tl_parameter_table[TL_KEY_SIZE];
  int column =
      fprintf (stream, bare ? "[%s=]%s" : "%s=%s", row->key, row->syntax);
  char text[512];

  snprintf (text, sizeof text, "%s%s", row->required ? "(required) " : "",
            row->help);
  for (const char *rest = text; *rest; column = INDENT) {
    const char *end = strlen (rest) > WIDTH ? memrchr (rest, ' ', WIDTH) : NULL;
    int length = (int)((end ?: strchr (rest, '\0')) - rest);

    if (column >= INDENT) {
      fputc ('\n', stream);
      column = 0;
    }
    fprintf (stream, "%*s%.*s", INDENT - column, "", length, rest);
    rest += length;
    rest += strspn (rest, " ");
  }
}

void
tl_help_write (char *text, size_t size)
{
  static const struct tl_parameter config = {
      "config", "FILE",
      .help = "Read parameters from an INI file; the command line overrides "
              "the file."};
  FILE *stream = fmemopen (text, size, "w");

  if (!stream)
    return;
  for (unsigned key = 0; key < TL_KEYS; key++) {
    describe (stream, &tl_parameter_table[key]);
    fputc ('\n', stream);
  }
  describe (stream, &config);
  fclose (stream);
}

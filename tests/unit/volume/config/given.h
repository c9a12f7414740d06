/* Parameters that a test gives to the plugin.  Messages are compared word for
 * word, as they are what the operator gets.
 */
#ifndef TWINLOG_UNIT_GIVEN_H
#define TWINLOG_UNIT_GIVEN_H

#include "config/parameters.h"

#include "unit.h"

#include <fcntl.h>

#define NAME_ALLOWED                                                           \
  "expected 1 to 63 letters, digits, '.', '_' or '-', not beginning with "     \
  "'.' or '-'"
#define ODD(name, code)                                                        \
  "there is " name " (U+" code "); take it out, or type a plain one"

static struct tl_parameters p;
static char error[1024];
static const char *file;

static inline char *
absolute_path (const char *path)
{
  char *absolute;

  ck_assert_int_ge (
      asprintf (&absolute, "%s%s", path[0] == '/' ? "" : "/cwd/", path), 0);
  return absolute;
}

static inline int
check_address (const char *text, char *why, size_t why_size)
{
  if (strchr (text, ':'))
    return 0;
  snprintf (why, why_size, "expected ADDRESS:PORT");
  return -1;
}

static inline void
setup (void)
{
  static const struct tl_host host = {absolute_path, check_address, NULL};

  tl_parameters_init (&p, &host);
  error[0] = '\0';
  file = unit_path ("x.conf");
}

static inline void
teardown (void)
{
  tl_parameters_clear (&p);
}

static inline int
set (const char *key, const char *value)
{
  return tl_parameters_set (&p, key, value, error, sizeof error);
}

static inline void
set_required (void)
{
  ck_assert_int_eq (set ("size", "8G"), 0);
  ck_assert_int_eq (set ("name", "slog0"), 0);
  ck_assert_int_eq (set ("node", "a"), 0);
  ck_assert_int_eq (set ("listen", "10.0.0.1:10810"), 0);
  ck_assert_int_eq (set ("peer", "10.0.0.2:10810"), 0);
}

static inline int
check (void)
{
  return tl_parameters_check (&p, error, sizeof error);
}

static inline void
write_bytes (const void *bytes, size_t length)
{
  int fd = open (file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

  ck_assert_int_ge (fd, 0);
  ck_assert_int_eq (write (fd, bytes, length), (ssize_t)length);
  close (fd);
}

static inline void
write_file (const char *text)
{
  write_bytes (text, strlen (text));
}

/* ERROR is EXPECTED, where %s stands for the path of the file. */
static inline void
expect (const char *expected)
{
  char text[2048];
  const char *mark = strstr (expected, "%s");

  if (mark)
    snprintf (text, sizeof text, "%.*s%s%s", (int)(mark - expected), expected,
              file, mark + 2);
  else
    snprintf (text, sizeof text, "%s", expected);
  ck_assert_str_eq (error, text);
}

#endif

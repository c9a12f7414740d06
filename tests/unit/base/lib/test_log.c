/* server/base/lib/log.c and printable.c */
#include "lib/log.h"
#include "lib/printable.h"
#include "unit.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

/* The linker puts this in place of clock_milliseconds. */
int64_t __wrap_clock_milliseconds (void);

static int64_t now = 1;

int64_t
__wrap_clock_milliseconds (void)
{
  return now;
}

static void
redirect (void)
{
  ck_assert_int_ne (dup2 (memfd_create ("log", 0), STDERR_FILENO), -1);
}

static void
open_journal (struct tl_log_setup setup)
{
  char stream[64];
  struct stat st;

  redirect ();
  fstat (STDERR_FILENO, &st);
  snprintf (stream, sizeof stream, "%ju:%ju", (uintmax_t)st.st_dev,
            (uintmax_t)st.st_ino);
  setenv ("JOURNAL_STREAM", stream, 1);
  tl_log_open (&setup);
}

/* The output since the last call. */
static const char *
logged (void)
{
  static char text[256];

  memset (text, 0, sizeof text);
  ck_assert_int_ge (pread (STDERR_FILENO, text, sizeof text - 1, 0), 0);
  ck_assert_int_eq (ftruncate (STDERR_FILENO, 0), 0);
  lseek (STDERR_FILENO, 0, SEEK_SET);
  return text;
}

START_TEST (each_line_has_the_level)
{
  open_journal ((struct tl_log_setup){.stderr_name = "name"});
  tl_log (TL_ERROR, "one\n%s", "<7>two");
  ck_assert_str_eq (logged (), "<3>name: one\n<3><7>two\n");
  tl_log_open (&(struct tl_log_setup){.one_line = true});
  tl_log (TL_INFO, "<3>one\ntwo");
  ck_assert_str_eq (logged (), "<6><3>one?two\n");
}
END_TEST

/* ESC, CSI, a bidirectional override, and a character that is cut short. */
#define ODD "\033[2J\302\233\342\200\256\342\200"

START_TEST (no_message_has_a_control_character)
{
  redirect ();
  tl_log_open (&(struct tl_log_setup){0});
  tl_log (TL_ERROR, "\tM\303\274ller\n" ODD "\r");
  ck_assert_str_eq (logged (), "\tM\303\274ller\n?[2J?????\n");
}
END_TEST

START_TEST (no_stream_passes_a_control_character)
{
  FILE *real[] = {stdout, stderr};
  int output = dup (STDOUT_FILENO);

  redirect ();
  dup2 (STDERR_FILENO, STDOUT_FILENO);
  printable_begin ();
  printf ("\t" ODD "\n");
  printable_control (stdout, "\033[J");
  /* This stream has no buffer, so each character comes in parts. */
  for (const char *at = "\303\274\r\377" ODD "."; *at; at++)
    fputc (*at, stderr);
  stdout = real[0];
  stderr = real[1];
  dup2 (output, STDOUT_FILENO);
  ck_assert_str_eq (logged (), "\t\\u001b[2J\\u009b\\u202e?\n\033[J"
                               "\303\274\\u000d?\\u001b[2J\\u009b\\u202e?.");
}
END_TEST

START_TEST (only_the_journal_gets_levels)
{
  open_journal ((struct tl_log_setup){0});
  tl_log (TL_ERROR, "before");
  redirect ();
  tl_log (TL_ERROR, "captured");
  ck_assert_str_eq (logged (), "captured\n");
  close (STDERR_FILENO);
  errno = ENOSPC;
  tl_log (TL_ERROR, "lost");
  ck_assert_int_eq (errno, ENOSPC);
}
END_TEST

START_TEST (dry_run_does_not_warn)
{
  open_journal ((struct tl_log_setup){.dry_run = true});
  tl_log (TL_ERROR, "a");
  tl_log (TL_INFO, "b");
  ck_assert_str_eq (logged (), "<5>a\n<6>b\n");
}
END_TEST

START_TEST (lasting_fault_warns_hourly)
{
  pid_t child;

  open_journal ((struct tl_log_setup){.retries = true});
  child = unit_fork ();
  if (child == 0) {
    tl_log (TL_ERROR, "a");
    _exit (0);
  }
  waitpid (child, NULL, 0);
  tl_log (TL_ERROR, "b");
  ck_assert_str_eq (logged (), "<3>a\n<3>b\n");
  for (int minute = 1; minute <= 120; minute++) {
    now += 60000;
    tl_log (TL_ERROR, "a");
    tl_log (TL_CRITICAL, "reset");
    ck_assert_str_eq (logged (),
                      minute % 60 ? "<6>a\n<2>reset\n" : "<3>a\n<2>reset\n");
  }
  now += 120000;
  tl_log (TL_ERROR, "a");
  ck_assert_str_eq (logged (), "<3>a\n");
}
END_TEST

UNIT_MAIN ("log", each_line_has_the_level, only_the_journal_gets_levels,
           no_message_has_a_control_character,
           no_stream_passes_a_control_character, dry_run_does_not_warn,
           lasting_fault_warns_hourly)

#include "history/alert.h"
#include "lib/host.h"
#include "lib/run.h"
#include "lib/say.h"

#include <sys/mman.h>
#include <unistd.h>

#define SENDMAIL "/usr/sbin/sendmail"
#define LIMIT 60000 /* milliseconds */

static int message; /* the descriptor, for the child */

static void
set_variables (const struct alert *alert)
{
  char text[EVENT_TEXT];

  setenv ("TWINLOG_EVENT", alert_kind (alert), 1);
  setenv ("TWINLOG_SUBJECT", alert_subject (alert, text), 1);
  setenv ("TWINLOG_VOLUME", alert->config->volume, 1);
  setenv ("TWINLOG_NODE", alert->config->node, 1);
  setenv ("TWINLOG_PEER_NODE",
          event_clean (text_in (alert->node, "peer-node"), text), 1);
}

/* The mailer adds Date:, Message-ID: and the domains. */
static bool
compose (const struct alert *alert, enum channel channel, FILE *out)
{
  char subject[EVENT_TEXT];

  if (channel == CHANNEL_MAIL)
    fprintf (out,
             "From: twinlog <root>\nTo: %s\nSubject: %s\n"
             "MIME-Version: 1.0\nContent-Type: text/plain; charset=UTF-8\n"
             "Content-Transfer-Encoding: 8bit\n"
             "Auto-Submitted: auto-generated\nX-Twinlog-Event: %s\n\n",
             alert_target (alert->config, channel),
             alert_subject (alert, subject), alert_kind (alert));
  alert_write_body (alert, out);
  return fflush (out) == 0 && lseek (message, 0, SEEK_SET) == 0;
}

static int
start (const char *const *argv)
{
  if (dup2 (message, STDIN_FILENO) != -1 && close (message) == 0)
    execv (argv[0], (char *const *)argv);
  dprintf (STDERR_FILENO, "%m\n");
  return RUN_MISSING;
}

static bool
deliver (const char *const *argv, const char *name, char why[EVENT_TEXT],
         char output[EVENT_TEXT])
{
  struct run run = {
      .argv = argv, .function = start, .keep_fd = message, .limit = LIMIT};

  if (run_one (&run) == RUN_HUNG && run.took >= LIMIT)
    snprintf (why, EVENT_TEXT, "%s did not finish in a minute", name);
  else
    snprintf (why, EVENT_TEXT, "%s exited with status %d", name, run.status);
  run.output[strcspn (run.output, "\n")] = '\0';
  event_clean (run.output, output);
  run_clear (&run);
  return run.status == 0;
}

bool
alert_has_mailer (char why[EVENT_TEXT])
{
  return access (host_path (SENDMAIL), X_OK) == 0 ||
         command_explain (false, why, EVENT_TEXT,
                          "there is no " SENDMAIL "; install a mailer (apt "
                          "install default-mta), or set alert-mail=off");
}

bool
alert_send (const struct alert *alert, enum channel channel,
            char why[EVENT_TEXT], char output[EVENT_TEXT])
{
  bool sent = false;
  FILE *out;

  output[0] = '\0';
  if (channel == CHANNEL_MAIL && !alert_has_mailer (why))
    return false;
  set_variables (alert);
  message = memfd_create ("twinlog-alert", MFD_CLOEXEC);
  out = message == -1 ? NULL : fdopen (message, "w");
  if (!out || !compose (alert, channel, out))
    snprintf (why, EVENT_TEXT, "cannot write the message: %m");
  else if (channel == CHANNEL_MAIL)
    sent = deliver (WORDS (host_path (SENDMAIL), "-i", "-t"), SENDMAIL, why,
                    output);
  else
    sent = deliver (WORDS ("/bin/sh", "-c", alert->config->alert_command),
                    "the alert command", why, output);
  if (out)
    fclose (out);
  return sent;
}

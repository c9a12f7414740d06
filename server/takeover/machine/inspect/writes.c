/* A real write wherever a takeover writes, by the test of the node's start. */
#include "machine/inspect/inspect.h"

#include "resources/paths.h"

#include <stdcountof.h>
#include <unistd.h>

static int
try_write (const char *const *argv)
{
  char why[TL_WHY];

  if (tl_path_try_beside (argv[0], why) == 0)
    return TL_DONE;
  dprintf (STDOUT_FILENO, "%s", why);
  return TL_FAILED;
}

/* A file system may keep its last blocks for root, so the user matters. */
static void
write_beside (const char *file, struct ucred who, enum tl_finding finding,
              struct inspection *into)
{
  struct run run = {.argv = WORDS (file),
                    .function = try_write,
                    .limit = INSPECT_LIMIT,
                    .subject = file,
                    .user = geteuid () == 0 ? who.uid : 0,
                    .group = who.gid};
  int length = (int)(basename (file) - file);

  if (run_one (&run) == TL_FAILED)
    inspect_found (
        into, finding,
        "%.*s: %s; free space there, or make it a writable directory", length,
        file, run.output);
  else if (run.status != TL_DONE)
    inspect_found (into, TL_FINDING_NOT_INSPECTED,
                   "a write in %.*s does not finish", length, file);
  run_clear (&run);
}

void
inspect_writes (const struct tl_node_config *config, struct inspection *into)
{
  const struct {
    const char *directory;
    bool needed;
    enum tl_finding finding;
  } places[] = {{"/var/lib/twinlog", inspect_exists ("/var/lib/twinlog"),
                 TL_FINDING_UNWRITABLE},
                {"/run", true, TL_FINDING_UNWRITABLE},
                {"/var/lib/nfs", config->serve_nfs, TL_FINDING_SERVICES},
                {"/etc/exports.d",
                 config->serve_nfs && inspect_exists ("/etc/exports.d"),
                 TL_FINDING_SERVICES}};
  char file[PATH_MAX];
  struct ucred who;

  if (config->state && in_force_node_user (config->control, &who))
    write_beside (config->state, who, TL_FINDING_UNWRITABLE, into);
  for (size_t i = 0; i < countof (places); i++) {
    const char *directory = host_path ("%s", places[i].directory);

    snprintf (file, sizeof file, "%s/.twinlog", directory);
    if (places[i].needed)
      write_beside (file, (struct ucred){0}, places[i].finding, into);
  }
}

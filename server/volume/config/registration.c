#include "config/registration.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <unistd.h>

void
tl_registration_init (struct tl_registration *r,
                      const struct tl_node_config *config)
{
  const char *root = getenv ("TWINLOG_SYSROOT") ?: "";
  char file[PATH_MAX], usual[PATH_MAX];

  snprintf (file, sizeof file, "%s", config->file ?: "");
  snprintf (usual, sizeof usual, "%s" TL_CONFIG_DIRECTORY, root);
  *r = (struct tl_registration){
      .configured = config->file && tl_file_same (dirname (file), usual)};
  r->wanted = config->in_nbdkit &&
              (r->configured || root[0] || !getenv ("TWINLOG_SCRATCH"));
  snprintf (r->path, sizeof r->path, "%s" TL_RUN_DIRECTORY "/%s@%s.node", root,
            config->volume, config->node);
}

bool
tl_registration_held (int fd)
{
  struct flock lock = {.l_type = F_RDLCK};

  return fcntl (fd, F_OFD_GETLK, &lock) == -1 || lock.l_type != F_UNLCK;
}

/* A new file, because any reader of the old one could keep it locked. */
static int
create (const char *path)
{
  char why[TL_WHY];
  int fd = tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_ANY, why);

  if (fd != -1) {
    if (!tl_registration_held (fd))
      tl_file_remove (path, 0);
    close (fd);
  }
  return tl_file_open (path, O_WRONLY | O_CREAT | O_EXCL, TL_FILE_DATA, why);
}

void
tl_registration_try (struct tl_registration *r,
                     const struct tl_node_config *config)
{
  struct flock lock = {.l_type = F_WRLCK};
  char directory[PATH_MAX];
  struct stat file;

  if (r->held && fstat (r->fd, &file) == 0 && file.st_nlink == 0) {
    close (r->fd); /* another program has removed it */
    r->wanted = true;
  }
  if (!r->wanted)
    return;
  snprintf (directory, sizeof directory, "%s", r->path);
  if (r->configured)
    mkdir (dirname (directory), 0755);
  r->fd = create (r->path);
  r->held = r->fd != -1;
  r->wanted = !r->held && (errno == ENOENT || errno == EEXIST);
  if (!r->held)
    return;
  /* If the write fails, the lock alone says that an unknown node runs. */
  fcntl (r->fd, F_OFD_SETLK, &lock);
  dprintf (r->fd, "format=1\nconfigured=%s\ncontrol=%s\nstore=%s\n",
           r->configured ? "yes" : "no", config->control, config->store ?: "");
  fchmod (r->fd, 0644);
}

void
tl_registration_end (struct tl_registration *r,
                     const struct tl_node_config *config)
{
  if (!r->held)
    return;
  if (!config->store) /* else it leads to the RAM that outlives the node */
    tl_file_remove (r->path, 0);
  close (r->fd);
  r->held = false;
}

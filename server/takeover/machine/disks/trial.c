/* Each path has a process of its own.  The commands bypass the block layer,
 * which would choose the path and log errors.
 */
#include "machine/disks/trial.h"

#include "machine/disks/labels.h"
#include "machine/disks/passthrough.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/run.h"

#include <endian.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define PAGE 4096
#define LABEL_READS 3 /* ZFS may be writing the label */
#define REFUSED 24    /* a child's exit status; 1 could be any failure */

/* Operation codes: SBC, SPC and NVMe. */
#define SCSI_READ_16 0x88
#define SCSI_WRITE_16 0x8a
#define SCSI_RESERVE_OUT 0x5f
#define NVME_WRITE 0x01
#define NVME_READ 0x02
#define NVME_IDENTIFY 0x06
#define NVME_REGISTER 0x0d

static struct {
  enum trial_command command;
  const struct disk *disk;
  uint64_t key;
  bool nvme;

  /* In the child. */
  int fd;
  uint32_t nsid;
  unsigned sector; /* bytes */
} job;

static _Alignas (PAGE) unsigned char buffer[LABEL_SKIP + LABEL_BYTES];

static enum tl_result
failed (const char *why)
{
  dprintf (STDOUT_FILENO, "%s", why);
  return TL_RESULT_FAILED;
}

/* ---- Commands ---- */

static enum tl_result
result_of (enum outcome outcome, const char *why)
{
  if (outcome == OUTCOME_CONFLICT)
    return TL_RESULT_REFUSED;
  return outcome == OUTCOME_GOOD ? TL_RESULT_DONE : failed (why);
}

static enum tl_result
send_scsi (const unsigned char *cdb, unsigned char size, bool writes,
           void *data, unsigned length)
{
  struct scsi_command command = {
      .cdb_length = size, .writes = writes, .data = data, .length = length};
  enum outcome outcome;
  char why[DISK_WHY];

  memcpy (command.cdb, cdb, size);
  outcome = passthrough_scsi (job.fd, &command, &(struct tries){0}, why);
  if (outcome == OUTCOME_GOOD && !writes && command.received != length)
    return failed ("a short read");
  return result_of (outcome, why);
}

static enum tl_result
send_nvme (bool admin, struct nvme_passthru_cmd command, void *data,
           unsigned length)
{
  char why[DISK_WHY];

  command.nsid = job.nsid;
  command.addr = (uintptr_t)data;
  command.data_len = length;
  return result_of (
      passthrough_nvme (job.fd, admin, command, &(struct tries){0}, why), why);
}

static enum tl_result
transfer (bool writes, uint64_t offset, void *data, unsigned length)
{
  uint64_t first = offset / job.sector;
  uint32_t count = length / job.sector;
  unsigned char cdb[16] = {writes ? SCSI_WRITE_16 : SCSI_READ_16};

  if (job.nvme)
    return send_nvme (
        false,
        (struct nvme_passthru_cmd){.opcode = writes ? NVME_WRITE : NVME_READ,
                                   .cdw10 = (uint32_t)first,
                                   .cdw11 = (uint32_t)(first >> 32),
                                   .cdw12 = count - 1},
        data, length);
  memcpy (cdb + 2, &(uint64_t){htobe64 (first)}, 8);
  memcpy (cdb + 10, &(uint32_t){htobe32 (count)}, 4);
  return send_scsi (cdb, sizeof cdb, writes, data, length);
}

/* It replaces the key by itself, and so cannot add a registration. */
static enum tl_result
send_key (void)
{
  uint64_t key = job.nvme ? htole64 (job.key) : htobe64 (job.key);
  uint64_t list[3] = {key, key};
  unsigned char cdb[10] = {SCSI_RESERVE_OUT, [8] = sizeof list};

  if (!job.nvme)
    return send_scsi (cdb, sizeof cdb, true, list, sizeof list);
  return send_nvme (
      false, (struct nvme_passthru_cmd){.opcode = NVME_REGISTER, .cdw10 = 2},
      list, 16);
}

/* ---- The write ---- */

/* Is MS 0 in the format that FLBAS selects?  Otherwise the controller would
 * transfer metadata, for which the commands have no buffer.
 */
static bool
lacks_metadata (void)
{
  size_t format;

  if (send_nvme (true, (struct nvme_passthru_cmd){.opcode = NVME_IDENTIFY},
                 buffer, PAGE) != TL_RESULT_DONE)
    return false;
  format = (buffer[26] & 0x0f) | (buffer[26] & 0x60) >> 1;
  if (buffer[128 + 4 * format] == 0 && buffer[129 + 4 * format] == 0)
    return true;
  failed ("the namespace has metadata");
  return false;
}

/* The device's name may belong to another disk since the scan. */
static bool
is_own_label (void)
{
  AUTO (label_clear) struct label label = {};

  if (label_decode (buffer + LABEL_SKIP, LABEL_BYTES, &label) == 0)
    return false;
  return label.guid == job.disk->guid;
}

/* A label begins with 8 KiB that ZFS never uses (vl_pad1); only those of the
 * first label may hold a boot sector.  The checksum of the label includes its
 * offset, so it proves the place even if the kernel's partitions are stale.  A
 * write of no blocks would not do: NVMe has none, and QEMU answers it itself.
 */
static enum tl_result
rewrite_padding (void)
{
  struct block block;
  uint64_t at = 0;

  if (block_find (job.disk->path, &block) && !block_start (block, &at))
    return failed ("the start of the partition is unknown");
  at = at * 512 + LABEL_SIZE;
  if (job.sector > PAGE)
    return failed ("the sectors are larger than 4 KiB");
  if (job.nvme && !lacks_metadata ())
    return TL_RESULT_FAILED;
  for (int reads = 0; reads < LABEL_READS; reads++) {
    enum tl_result result = transfer (false, at, buffer, PAGE);

    if (result == TL_RESULT_DONE)
      result =
          transfer (false, at + LABEL_SKIP, buffer + LABEL_SKIP, LABEL_BYTES);
    if (result != TL_RESULT_DONE)
      return failed (result == TL_RESULT_REFUSED ? "a read was refused" : "");
    if (label_is_intact (buffer + LABEL_SKIP, LABEL_SIZE + LABEL_SKIP))
      return is_own_label ()
                 ? transfer (true, at, buffer, PAGE)
                 : failed ("it leads to another disk, so nothing was written");
  }
  return failed ("no valid ZFS label was found, so nothing was written");
}

/* udev would read the partition table again after a writer's close. */
static int
on_path (const char *const *argv)
{
  int whole = open (job.disk->whole, O_RDONLY | O_NONBLOCK);
  enum tl_result result;

  job.fd = open (argv[1], O_RDONLY | O_NONBLOCK);
  if (whole == -1 || job.fd == -1)
    return failed ("the device cannot be opened");
  if (ioctl (whole, BLKSSZGET, &job.sector) == -1)
    job.sector = 512;
  if (job.nvme)
    job.nsid = (uint32_t)ioctl (whole, NVME_IOCTL_ID);
  result = job.command == TRIAL_WRITE ? rewrite_padding () : send_key ();
  return result == TL_RESULT_REFUSED ? REFUSED : (int)result;
}

/* ---- The paths ---- */

/* With NVMe's native multipath, the parent of a disk is its subsystem.  A path
 * has no device there, but its controller has.
 */
static struct blocks
controllers (struct block disk)
{
  struct blocks list = block_list (disk, "device");
  unsigned n = 0;

  for (unsigned i = 0; i < list.n; i++) {
    int end = 0;

    sscanf (list.at[i].name, "nvme%*u%n", &end);
    if (end > 0 && list.at[i].name[end] == '\0')
      list.at[n++] = list.at[i];
  }
  list.n = n > 1 ? n : 0;
  return list;
}

static int
by_name (const void *a, const void *b)
{
  return strverscmp (((const struct trial_path *)a)->block.name,
                     ((const struct trial_path *)b)->block.name);
}

static struct trial_paths
find_paths (const char *whole)
{
  struct trial_paths paths;
  struct blocks list = {0};
  struct block disk;

  if (block_find (whole, &disk))
    list = strncmp (disk.name, "nvme", 4) == 0 ? controllers (disk)
                                               : block_list (disk, "slaves");
  else
    snprintf (disk.name, sizeof disk.name, "%.63s", basename (whole));
  paths =
      (struct trial_paths){allocate (list.n, sizeof *paths.at), list.n ?: 1};
  paths.at[0].block = disk;
  snprintf (paths.at[0].node, DISK_PATH_SIZE, "%s", whole);
  for (unsigned i = 0; i < list.n; i++) {
    paths.at[i].block = list.at[i];
    block_node (list.at[i], paths.at[i].node, DISK_PATH_SIZE);
  }
  free (list.at);
  qsort (paths.at, paths.n, sizeof *paths.at, by_name);
  return paths;
}

static void
take_result (const struct run *run, struct trial_path *path)
{
  const char *why = run->output[0] ? run->output : "no answer";

  path->result = TL_RESULT_FAILED;
  if (run->status == TL_RESULT_DONE || run->status == REFUSED) {
    path->result = run->status == REFUSED ? TL_RESULT_REFUSED : TL_RESULT_DONE;
    why = run->status == REFUSED ? CONFLICT : "";
  }
  snprintf (path->why, TRIAL_WHY, "%s", why);
}

struct trial_paths
trial_send (enum trial_command command, const struct disk *disk, uint64_t key,
            int64_t limit)
{
  struct trial_paths paths = find_paths (disk->whole);
  AUTO_FREE struct run *runs = allocate (paths.n, sizeof *runs);
  const char *(*words)[3] = allocate (paths.n, sizeof *words);

  job.command = command;
  job.disk = disk;
  job.key = key;
  job.nvme = block_kind (disk->whole) == BLOCK_NVME;
  for (unsigned i = 0; i < paths.n; i++) {
    words[i][0] = "trial";
    words[i][1] = paths.at[i].node;
    runs[i] = (struct run){.argv = words[i],
                           .function = on_path,
                           .limit = limit,
                           .subject = paths.at[i].node};
  }
  run_all (runs, paths.n);
  for (unsigned i = 0; i < paths.n; i++) {
    take_result (&runs[i], &paths.at[i]);
    run_clear (&runs[i]);
  }
  free (words);
  return paths;
}

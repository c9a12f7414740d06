/* The commands of the proof, on a mock of sysfs and of the ioctls: a disk with
 * sectors of 4 KiB, a partition, and two paths, of which the second has a
 * fault.
 */
#include "unit.h"

#include "machine/disks/labels.h"
#include "machine/disks/trial.h"

#include <endian.h>
#include <gnutls/crypto.h>
#include <linux/fs.h>
#include <linux/nvme_ioctl.h>
#include <scsi/sg.h>
#include <sys/mman.h>

#define SECTOR 4096UL
#define KEY UINT64_C (0x8102030405060709)
#define NAMESPACE 7

/* The first half of the second ZFS label: no pairs, but a valid checksum. */
#define EMPTY_LABEL_AT (256UL << 10)
#define EMPTY_LABEL_SIZE (128UL << 10)
#define EMPTY_LABEL_PAD (16UL << 10)

static void
empty_label (unsigned char *bytes)
{
  uint64_t tail[5] = {htobe64 (UINT64_C (0x0210da7ab10c7a11)),
                      htobe64 (EMPTY_LABEL_AT + EMPTY_LABEL_PAD)};

  memset (bytes, 0, EMPTY_LABEL_SIZE);
  memset (bytes, 'p', EMPTY_LABEL_PAD);
  memcpy (bytes + EMPTY_LABEL_SIZE - sizeof tail, tail, sizeof tail);
  gnutls_hash_fast (GNUTLS_DIG_SHA256, bytes + EMPTY_LABEL_PAD,
                    EMPTY_LABEL_SIZE - EMPTY_LABEL_PAD, tail + 1);
  memcpy (bytes + EMPTY_LABEL_SIZE - sizeof tail, tail, sizeof tail);
}

static enum { NONE, CONFLICT, BROKEN, ATTENTION, SHORT, METADATA, OTHER } fault;
static bool nvme;
static uint64_t start = MIB; /* as the kernel has it */
static unsigned char label[EMPTY_LABEL_SIZE];
static struct {
  _Atomic unsigned writes, harmful;
  unsigned opcode, action;
  uint64_t keys[2];
} *seen;

/* NOLINTBEGIN(*-reserved-identifier,cert-dcl*): the linker's names. */
__typeof__ (block_find) __wrap_block_find;
__typeof__ (block_start) __wrap_block_start;
__typeof__ (block_kind) __wrap_block_kind;
__typeof__ (block_list) __wrap_block_list;
__typeof__ (block_node) __wrap_block_node;
int __wrap_ioctl (int fd, unsigned long request, void *argument);
__typeof__ (label_decode) __wrap_label_decode;

size_t
__wrap_label_decode (const unsigned char *bytes, size_t length,
                     struct label *into)
{
  *into = (struct label){.guid = fault == OTHER};
  return length;
}

bool
__wrap_block_find (const char *path, struct block *block)
{
  *block = nvme ? (struct block){"nvme0n1"} : (struct block){"dm-0"};
  return true;
}

bool
__wrap_block_start (struct block block, uint64_t *sector)
{
  *sector = start / 512;
  return true;
}

enum block_kind
__wrap_block_kind (const char *path)
{
  return nvme ? BLOCK_NVME : BLOCK_MULTIPATH;
}

struct blocks
__wrap_block_list (struct block block, const char *directory)
{
  static const struct block names[2][3] = {{{"sdb"}, {"sda"}},
                                           {{"nvme1"}, {"nvme0n1"}, {"nvme0"}}};

  return (struct blocks){
      memcpy (malloc (sizeof *names), names[nvme], sizeof *names), 2 + nvme};
}

/* The file of the second path is not empty. */
void
__wrap_block_node (struct block block, char *path, size_t size)
{
  unit_file (block.name, strpbrk (block.name, "b1") ? "2" : "");
  snprintf (path, size, "%s", unit_path (block.name));
}

static void
transfer (bool writes, uint64_t first, uint64_t count, void *data)
{
  uint64_t at = first * SECTOR - MIB - EMPTY_LABEL_AT;

  seen->writes += writes;
  if (writes)
    seen->harmful += at != 0 || count != 1 || memcmp (data, label, SECTOR) != 0;
  else if (at < sizeof label)
    memcpy (data, label + at, count * SECTOR);
}

static void
note (unsigned opcode, unsigned action, const void *data, unsigned length)
{
  seen->opcode = opcode;
  seen->action = action;
  memcpy (seen->keys, data, length);
}

static int
answer_scsi (sg_io_hdr_t *io)
{
  const unsigned char *cdb = io->cmdp;
  uint64_t first;

  memcpy (&first, cdb + 2, sizeof first);
  if (fault == ATTENTION) {
    io->status = 2;
    io->sb_len_wr = 8;
    io->sbp[0] = 0x72;
    io->sbp[1] = 6;
    fault = NONE;
  } else if (fault == BROKEN)
    io->host_status = 1;
  else if (fault == CONFLICT && cdb[0] != 0x88)
    io->status = 0x18;
  else if (cdb[0] == 0x5f)
    note (cdb[0], cdb[1] | cdb[2] << 8, io->dxferp, 16);
  else
    transfer (cdb[0] == 0x8a, be64toh (first), cdb[13], io->dxferp);
  io->resid = fault == SHORT ? 512 : 0;
  return 0;
}

static int
answer_nvme (const struct nvme_passthru_cmd *c)
{
  unsigned char *data = (void *)(uintptr_t)c->addr; /* NOLINT(*-int-to-ptr) */

  if (fault == BROKEN || c->nsid != NAMESPACE)
    return 0x4370;
  if (c->opcode == 6) {
    data[26] = 1;
    data[132] = fault == METADATA ? 8 : 0;
  } else if (fault == CONFLICT && c->opcode != 2)
    return 0x4083;
  else if (c->opcode > 2)
    note (c->opcode, c->cdw10, data, c->data_len);
  else
    transfer (c->opcode == 1, c->cdw10, c->cdw12 + 1, data);
  return 0;
}

int
__wrap_ioctl (int fd, unsigned long request, void *argument)
{
  if (request == NVME_IOCTL_ID)
    return NAMESPACE;
  if (request == BLKSSZGET) {
    *(int *)argument = SECTOR;
    return 0;
  }
  if (lseek (fd, 0, SEEK_END) == 0)
    fault = NONE;
  return request == SG_IO ? answer_scsi (argument) : answer_nvme (argument);
}
/* NOLINTEND(*-reserved-identifier,cert-dcl*) */

static void
gives (enum trial_command command, enum tl_result first, enum tl_result second)
{
  struct disk disk = {.whole = "/dev/null"};
  unsigned done = (first == TL_RESULT_DONE) + (second == TL_RESULT_DONE);
  struct trial_paths paths;

  empty_label (label);
  seen = mmap (NULL, sizeof *seen, PROT_READ | PROT_WRITE,
               MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  paths = trial_send (command, &disk, KEY, 30000);
  ck_assert_int_eq (paths.n, 2);
  ck_assert_int_eq (paths.at[0].result, first);
  ck_assert_int_eq (paths.at[1].result, second);
  ck_assert_int_eq (seen->writes, command == TRIAL_WRITE ? done : 0);
  ck_assert_int_eq (seen->harmful, 0);
  free (paths.at);
}

START_TEST (each_path_has_its_result)
{
  for (int kind = 0; kind < 2; kind++) {
    nvme = kind;
    fault = ATTENTION;
    gives (TRIAL_WRITE, TL_RESULT_DONE, TL_RESULT_DONE);
    fault = CONFLICT;
    gives (TRIAL_WRITE, TL_RESULT_DONE, TL_RESULT_REFUSED);
    gives (TRIAL_CHECK_KEY, TL_RESULT_DONE, TL_RESULT_REFUSED);
    fault = OTHER;
    gives (TRIAL_WRITE, TL_RESULT_DONE, TL_RESULT_FAILED);
    fault = BROKEN;
    gives (TRIAL_WRITE, TL_RESULT_DONE, TL_RESULT_FAILED);
    fault = nvme ? METADATA : SHORT;
    gives (TRIAL_WRITE, TL_RESULT_DONE, TL_RESULT_FAILED);
  }
}
END_TEST

START_TEST (stale_partition_is_not_written)
{
  start = 2 * MIB;
  gives (TRIAL_WRITE, TL_RESULT_FAILED, TL_RESULT_FAILED);
}
END_TEST

static void
sends (enum trial_command command, unsigned opcode, unsigned action)
{
  uint64_t key = nvme ? htole64 (KEY) : htobe64 (KEY);

  gives (command, TL_RESULT_DONE, TL_RESULT_DONE);
  ck_assert_int_eq (seen->opcode, opcode);
  ck_assert_int_eq (seen->action, action);
  ck_assert_uint_eq (seen->keys[0], key);
  ck_assert_uint_eq (seen->keys[1], key);
}

START_TEST (commands_need_the_key)
{
  sends (TRIAL_CHECK_KEY, 0x5f, 0);
  nvme = true;
  sends (TRIAL_CHECK_KEY, 0x0d, 2);
}
END_TEST

UNIT_MAIN ("trial", each_path_has_its_result, stale_partition_is_not_written,
           commands_need_the_key)

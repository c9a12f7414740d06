/* Answers SG_IO for a file of file_disks.py, which describes the state.
 * reservation_checks.py compares it with real targets.
 */
#include <ctype.h>
#include <endian.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <poll.h>
#include <scsi/sg.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { TEST_UNIT_READY, SYNCHRONIZE_CACHE = 0x35 };
enum { RESERVE_IN = 0x5e, RESERVE_OUT, READ_16 = 0x88, WRITE_16 = 0x8a };
enum { REGISTER, RESERVE, RELEASE, CLEAR, PREEMPT, ABORT, REGISTER_IGNORE };

/* Exit statuses of sg_persist; up to 6 they are sense keys. */
enum {
  HARDWARE = 4,
  ILLEGAL = 5,
  ATTENTION,
  INVALID_OPCODE = 9,
  CONFLICT = 24
};

static _Thread_local json_t *disk;
static _Thread_local const char *me;

static json_t *
field (const char *name)
{
  return json_object_get (disk, name);
}

static json_int_t
number (const json_t *object, const char *name)
{
  return json_integer_value (json_object_get (object, name));
}

/* ---- The state ---- */

/* Keys have 64 bits, and the integers of jansson a sign.  Frees TEXT. */
static char *
convert (char *text, bool to_signed)
{
  char *result = calloc (10, strlen (text) + 1), *out = result;

  for (char *at = text; *at;)
    if (at > text && at[-1] == ' ' && (isdigit (*at) || *at == '-')) {
      unsigned long long value = strtoull (at, &at, 10);

      out += to_signed ? sprintf (out, "%lld", (long long)value)
                       : sprintf (out, "%llu", value);
    } else
      *out++ = *at++;
  free (text);
  return result;
}

/* The locked state file of the disk FD, or -1. */
static int
load (int fd)
{
  char path[PATH_MAX] = "", file[PATH_MAX + 8], *text, *name;
  struct stat st;

  snprintf (file, sizeof file, "/proc/thread-self/fd/%d", fd);
  if (readlink (file, path, sizeof path - 1) > 0 &&
      (name = strstr (path, " (deleted)")) != NULL) /* it was just replaced */
    *name = '\0';
  name = basename (path);
  snprintf (file, sizeof file, "%.*s.%s.scsi", (int)(name - path), path, name);
  if ((fd = open (file, O_RDWR | O_CLOEXEC)) < 0)
    return -1;
  if (flock (fd, LOCK_EX) != 0 || fstat (fd, &st) != 0 ||
      !(text = calloc (1, st.st_size + 1)) || read (fd, text, st.st_size) < 0)
    abort ();
  text = convert (text, true);
  disk = json_loads (text, 0, NULL);
  free (text);
  me = json_string_value (json_object_get (field ("paths"), name))
           ?: getenv ("TWINLOG_INITIATOR") ?: "a";
  return fd;
}

/* One write, padded with blanks: the process may be killed at any time. */
static void
store (int fd)
{
  char *text = convert (json_dumps (disk, 0), false), *padded;
  int length = asprintf (&padded, "%-*s", (int)lseek (fd, 0, SEEK_CUR), text);

  if (length < 0 || pwrite (fd, padded, length, 0) != length)
    abort ();
  free (padded);
  free (text);
}

static const char *
holder (void)
{
  return json_string_value (field ("holder")) ?: "";
}

static unsigned
types (void)
{
  unsigned mask = 0;

  for (size_t i = 0; i < json_array_size (field ("types")); i++)
    mask |= 1U << json_integer_value (json_array_get (field ("types"), i));
  return mask;
}

/* ---- The commands ---- */

static int
reserve_in (sg_io_hdr_t *io)
{
  json_t *keys = field ("keys");
  uint64_t *data = calloc (json_object_size (keys) + 3, 8), length = 0;
  unsigned action = io->cmdp[1], most = io->cmdp[7] << 8 | io->cmdp[8];

  for (void *at = json_object_iter (keys); at && action == 0;
       at = json_object_iter_next (keys, at))
    data[++length] = htobe64 (json_integer_value (json_object_iter_value (at)));
  if (action == 1 && *holder ()) {
    data[++length] = htobe64 (number (keys, holder ()));
    data[++length] = htobe64 (number (disk, "type") << 16);
  }
  data[0] = htobe64 (number (disk, "generation") << 32 | length * 8);
  if (action == 2)
    memcpy (data,
            (unsigned char[8]){0, 8, json_is_true (field ("aptpl")), 0x80,
                               types () & 255, types () >> 8},
            8);
  length = 8 + length * 8 < most ? 8 + length * 8 : most;
  memcpy (io->dxferp, data, length);
  io->resid = (int)(io->dxfer_len - length);
  free (data);
  return action <= 2 ? 0 : ILLEGAL;
}

static void
raise_attention (const char *name)
{
  if (strcmp (name, me) != 0)
    json_object_set_new (field ("attention"), name, json_integer (1));
}

static int
release (void)
{
  json_t *keys = field ("keys");

  for (void *at = json_object_iter (keys); at;
       at = json_object_iter_next (keys, at))
    raise_attention (json_object_iter_key (at));
  return json_object_set_new (disk, "holder", json_null ());
}

/* The registrations with KEY, or ALL, except that of SPARED; false if there is
 * none with KEY.
 */
static bool
remove_keys (json_int_t key, bool all, const char *spared)
{
  json_t *keys = json_copy (field ("keys"));
  bool found = false;

  for (void *at = json_object_iter (keys); at;
       at = json_object_iter_next (keys, at)) {
    const char *name = json_object_iter_key (at);

    found |= number (keys, name) == key;
    if ((all || number (keys, name) == key) && strcmp (name, spared) != 0) {
      raise_attention (name);
      json_object_del (field ("keys"), name);
    }
  }
  json_decref (keys);
  return found;
}

static int
hold (unsigned type)
{
  json_object_set_new (disk, "holder", json_string (me));
  return json_integer_set (field ("type"), type);
}

static void
set_key (json_int_t key, bool lasting)
{
  json_object_set_new (disk, "lasting", json_boolean (lasting));
  if (key)
    json_object_set_new (field ("keys"), me, json_integer (key));
  else if (json_object_del (field ("keys"), me) == 0 &&
           strcmp (holder (), me) == 0)
    release ();
}

/* The sender keeps a registration with KEY only if it takes the reservation. */
static int
preempt (json_int_t key, unsigned type)
{
  bool takes = *holder () && number (field ("keys"), holder ()) == key;

  if (!key)
    return ILLEGAL;
  if (takes)
    hold (type);
  return remove_keys (key, false, takes ? me : "") ? 0 : CONFLICT;
}

static int
reserve_out (sg_io_hdr_t *io)
{
  const uint64_t *list = io->dxferp;
  json_int_t key = (json_int_t)be64toh (list[0]);
  json_int_t other = (json_int_t)be64toh (list[1]);
  unsigned action = io->cmdp[1], type = io->cmdp[2];
  bool registers = action == REGISTER || action == REGISTER_IGNORE;
  bool lasting = ((const char *)list)[20] & 1;
  bool holds = strcmp (holder (), me) == 0 && number (disk, "type") == type;
  int status = 0;

  if (io->cmdp[8] != 24 || (lasting && !json_is_true (field ("aptpl"))) ||
      (action == ABORT && !json_is_true (field ("abort"))) ||
      (!registers && action != CLEAR && !(types () & 1U << type)))
    return ILLEGAL;
  if ((action != REGISTER_IGNORE && number (field ("keys"), me) != key) ||
      (!registers && !key))
    return CONFLICT;
  if (action == RESERVE)
    return *holder () && !holds ? CONFLICT : hold (type);
  if (action == RELEASE)
    return holds ? release () : strcmp (holder (), me) == 0 ? CONFLICT : 0;
  if (registers)
    set_key (other, lasting);
  else if (action == CLEAR) {
    json_object_set_new (disk, "holder", json_null ());
    remove_keys (0, true, "");
  } else
    status = preempt (other, type);
  return status
             ?: json_integer_set (field ("generation"),
                                  number (disk, "generation") + 1);
}

/* A write changes nothing. */
static int
transfer (int fd, sg_io_hdr_t *io)
{
  uint64_t sector;

  if (io->cmdp[0] != READ_16)
    return *holder () && !number (field ("keys"), me) &&
                   json_is_true (field ("enforces"))
               ? CONFLICT
               : 0;
  memcpy (&sector, io->cmdp + 2, sizeof sector);
  io->resid -=
      (int)pread (fd, io->dxferp, io->dxfer_len, (off_t)be64toh (sector) * 512);
  return 0;
}

static int
execute (int fd, sg_io_hdr_t *io)
{
  json_int_t attentions = number (field ("attention"), me);

  if (attentions) {
    json_object_set_new (field ("attention"), me,
                         json_integer (attentions - 1));
    return ATTENTION;
  }
  if (io->cmdp[0] == TEST_UNIT_READY)
    return 0;
  if (strcmp (json_string_value (field ("broken")) ?: "", me) == 0 &&
      io->cmdp[0] != RESERVE_IN && io->cmdp[1] == REGISTER)
    return HARDWARE;
  if (io->cmdp[0] == READ_16 || io->cmdp[0] == WRITE_16 ||
      io->cmdp[0] == SYNCHRONIZE_CACHE)
    return transfer (fd, io);
  if (types () && io->cmdp[0] == RESERVE_IN)
    return reserve_in (io);
  if (types () && io->cmdp[0] == RESERVE_OUT)
    return reserve_out (io);
  return INVALID_OPCODE;
}

/* ---- The reply ---- */

/* SENSE is 0xKKCCQQ: the key, ASC and ASCQ.  0x1000000 marks it as deferred. */
static void
set_sense (sg_io_hdr_t *io, unsigned sense)
{
  bool descriptor = json_is_true (field ("descriptor"));

  io->status = 2;
  io->driver_status = 8;
  io->sb_len_wr = descriptor ? 8 : 18;
  memset (io->sbp, 0, io->sb_len_wr);
  io->sbp[0] = (descriptor ? 0x72 : 0x70) | sense >> 24;
  io->sbp[7] = io->sb_len_wr - 8;
  io->sbp[descriptor ? 1 : 2] = sense >> 16;
  io->sbp[descriptor ? 2 : 12] = sense >> 8;
  io->sbp[descriptor ? 3 : 13] = sense;
}

static void
set_status (sg_io_hdr_t *io, int status)
{
  if (status == CONFLICT)
    io->status = 0x18;
  else if (status)
    set_sense (io, status == INVALID_OPCODE ? 0x052000
                   : status == ILLEGAL      ? 0x052600
                   : status == ATTENTION    ? 0x062900
                   : status < ILLEGAL       ? status << 16
                                            : 0x044400);
}

static void
replay (sg_io_hdr_t *io, const json_t *reply)
{
  io->status = number (reply, "status");
  io->host_status = number (reply, "host");
  io->driver_status = number (reply, "driver");
  io->resid = (int)number (reply, "resid");
  if (number (reply, "zeroes"))
    memset (io->dxferp, 0, io->dxfer_len);
  if (number (reply, "sense"))
    set_sense (io, number (reply, "sense"));
}

static json_t *
next_reply (const sg_io_hdr_t *io)
{
  json_t *reply = json_array_get (field ("replies"), 0);
  json_int_t opcode = number (reply, "opcode");

  return !opcode || opcode == io->cmdp[0] ? reply : NULL;
}

/* Closes FILE.  The result is the delay of the reply, in milliseconds. */
static int
answer (int fd, int file, sg_io_hdr_t *io)
{
  json_t *fault = json_object_get (field ("faults"), me);
  json_t *reply = next_reply (io);
  int delay =
      json_is_string (fault) ? 600000 : (int)number (field ("delays"), me);
  int status = (int)json_integer_value (fault);

  io->status = io->host_status = io->driver_status = io->sb_len_wr = 0;
  io->resid = io->dxfer_direction == SG_DXFER_TO_DEV ? 0 : (int)io->dxfer_len;
  if (number (reply, "runs"))
    execute (fd, io);
  if (reply)
    replay (io, reply);
  else
    set_status (io, status = fault ? status : execute (fd, io));
  if (io->cmdp[0] == RESERVE_OUT)
    json_object_set_new (disk, "timeout", json_integer (io->timeout));
  if (io->cmdp[0] == RESERVE_OUT)
    json_array_append_new (
        field ("commands"),
        json_pack ("[s, o, o]", me,
                   json_sprintf ("-%c", "GRLCPAIM"[io->cmdp[1] & 7]),
                   fault ? json_incref (fault) : json_integer (status)));
  if ((reply && json_array_remove (field ("replies"), 0) == 0) ||
      io->cmdp[0] == RESERVE_OUT || status == ATTENTION)
    store (file);
  close (file);
  json_decref (disk);
  return delay;
}

static bool
is_held (int fd, const sg_io_hdr_t *io)
{
  int file =
      io->cmdp[0] == RESERVE_OUT && io->cmdp[1] == ABORT ? load (fd) : -1;
  bool held;

  if (file < 0)
    return false;
  held = strcmp (json_string_value (field ("holds")) ?: "", me) == 0;
  close (file);
  json_decref (disk);
  return held;
}

int
ioctl (int fd, unsigned long request, ...)
{
  va_list arguments;
  void *argument;
  int file;

  va_start (arguments, request);
  argument = va_arg (arguments, void *);
  va_end (arguments);
  if (request != SG_IO || (file = load (fd)) < 0)
    return (int)syscall (SYS_ioctl, fd, request, argument);
  poll (NULL, 0, answer (fd, file, argument));
  while (is_held (fd, argument))
    poll (NULL, 0, 50);
  return 0;
}

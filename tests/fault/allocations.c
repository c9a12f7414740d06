/* Counts requests for memory: a library for LD_PRELOAD.
 *
 * The file that TWINLOG_ALLOCATIONS names holds struct counts.  Whoever sets
 * `on` in it is told from then on how many allocations had the plugin among
 * their callers, directly or through a library that it uses, on a worker's
 * thread or its own, and how many had not: those are nbdkit's.  GnuTLS takes
 * and frees a buffer for each record, which no call avoids, so it counts with
 * nbdkit.
 */
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <unwind.h>

#define PLUGIN "nbdkit-twinlog-plugin.so"
#define EXPORT __attribute__ ((visibility ("default")))

struct counts {
  _Atomic uint64_t on;
  _Atomic uint64_t plugin;
  _Atomic uint64_t others;
  _Atomic uint64_t place; /* of the plugin's last one: the offset in it */
};

static struct counts *counts;
static struct mapping {
  const char *name;
  _Atomic uintptr_t begin, end;
} plugin = {.name = PLUGIN}, gnutls = {.name = "libgnutls.so"};
static __thread __attribute__ ((tls_model ("initial-exec"))) bool counting;

/* The C library's own; asking for them by name may allocate. */
void *__libc_malloc (size_t);
void *__libc_calloc (size_t, size_t);
void *__libc_realloc (void *, size_t);
void *__libc_memalign (size_t, size_t);

/* The commands that the node runs are no business of this library, nor those
 * that lead up to it.
 */
__attribute__ ((constructor)) static void
begin (void)
{
  bool is_node = strcmp (program_invocation_short_name, "nbdkit") == 0;
  const char *path = is_node ? getenv ("TWINLOG_ALLOCATIONS") : NULL;
  int fd = path ? open (path, O_RDWR | O_CLOEXEC) : -1;
  void *at;

  if (fd == -1)
    return;
  at = mmap (NULL, sizeof *counts, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  close (fd);
  unsetenv ("TWINLOG_ALLOCATIONS");
  if (at != MAP_FAILED)
    counts = at;
}

static int
find (struct dl_phdr_info *info, size_t size, void *opaque)
{
  struct mapping *mapping = opaque;

  if (!strstr (info->dlpi_name, mapping->name))
    return 0;
  for (unsigned i = 0; i < info->dlpi_phnum; i++)
    if (info->dlpi_phdr[i].p_type == PT_LOAD)
      mapping->end = info->dlpi_addr + info->dlpi_phdr[i].p_vaddr +
                     info->dlpi_phdr[i].p_memsz;
  mapping->begin = info->dlpi_addr;
  return 1;
}

static _Unwind_Reason_Code
look (struct _Unwind_Context *context, void *opaque)
{
  uintptr_t at = _Unwind_GetIP (context);

  if (at >= gnutls.begin && at < gnutls.end)
    return _URC_END_OF_STACK;
  if (at < plugin.begin || at >= plugin.end)
    return _URC_NO_REASON;
  *(uintptr_t *)opaque = at - plugin.begin;
  return _URC_END_OF_STACK;
}

static void
count (void)
{
  uintptr_t place = 0;

  if (!counts || !counts->on || counting)
    return;
  counting = true; /* what follows may allocate */
  if (!plugin.begin) {
    dl_iterate_phdr (find, &gnutls);
    dl_iterate_phdr (find, &plugin);
  }
  _Unwind_Backtrace (look, &place);
  if (place) {
    counts->plugin++;
    counts->place = place;
  } else
    counts->others++;
  counting = false;
}

EXPORT void *
malloc (size_t size)
{
  count ();
  return __libc_malloc (size);
}

EXPORT void *
calloc (size_t n, size_t size)
{
  count ();
  return __libc_calloc (n, size);
}

EXPORT void *
realloc (void *memory, size_t size)
{
  count ();
  return __libc_realloc (memory, size);
}

EXPORT void *
memalign (size_t alignment, size_t size)
{
  count ();
  return __libc_memalign (alignment, size);
}

EXPORT void *
aligned_alloc (size_t alignment, size_t size)
{
  count ();
  return __libc_memalign (alignment, size);
}

EXPORT int
posix_memalign (void **memory, size_t alignment, size_t size)
{
  count ();
  *memory = __libc_memalign (alignment, size);
  return *memory ? 0 : ENOMEM;
}

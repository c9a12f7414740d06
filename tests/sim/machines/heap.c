/* The memory of the simulated processes.  A process that is killed frees
 * nothing, so all of it is dropped after each seed.  The linker leads the
 * allocations of the agent here, and jansson is told to come.
 */
#include "system.h"

#include <sanitizer/asan_interface.h>
#include <sys/mman.h>

#define HEAP_SIZE ((size_t)1 << 30)
#define CLASSES 31 /* each has blocks of one power of two */

struct chunk {
  size_t size;
  struct chunk *next; /* if it is free */
};

static char *heap;
static size_t used;
static struct chunk *unused[CLASSES];

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
void *__real_calloc (size_t n, size_t size);
void *__real_reallocarray (void *memory, size_t n, size_t size);
char *__real_strdup (const char *text);
void __real_free (void *memory);

static unsigned
class_of (size_t size)
{
  return 64 - (unsigned)__builtin_clzll (size | 15);
}

static void *
take (size_t size)
{
  unsigned class = class_of (size);
  struct chunk *chunk = unused[class];

  if (chunk) {
    unused[class] = chunk->next;
  } else {
    chunk = (struct chunk *)(heap + used);
    used += sizeof *chunk + ((size_t)1 << class);
    assert (used <= HEAP_SIZE);
    ASAN_POISON_MEMORY_REGION (chunk + 1, (size_t)1 << class);
  }
  chunk->size = size;
  ASAN_UNPOISON_MEMORY_REGION (chunk + 1, size);
  return chunk + 1;
}

void
__wrap_free (void *memory)
{
  struct chunk *chunk = memory;

  if ((uintptr_t)memory - (uintptr_t)heap >= used) {
    __real_free (memory);
    return;
  }
  chunk--;
  ASAN_POISON_MEMORY_REGION (memory, chunk->size);
  chunk->next = unused[class_of (chunk->size)];
  unused[class_of (chunk->size)] = chunk;
}

void *
__wrap_calloc (size_t n, size_t size)
{
  return self.process ? memset (take (n * size), 0, n * size)
                      : __real_calloc (n, size);
}

void *
__wrap_reallocarray (void *memory, size_t n, size_t size)
{
  size_t kept;
  void *larger;

  if (!self.process)
    return __real_reallocarray (memory, n, size);
  larger = take (n * size);
  if (!memory)
    return larger;
  kept = ((struct chunk *)memory - 1)->size;
  memcpy (larger, memory, kept < n * size ? kept : n * size);
  __wrap_free (memory);
  return larger;
}

char *
__wrap_strdup (const char *text)
{
  return self.process ? heap_copy (text, strlen (text) + 1)
                      : __real_strdup (text);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

void *
heap_copy (const void *memory, size_t size)
{
  return memory ? memcpy (take (size), memory, size) : NULL;
}

void
heap_reset (void)
{
  if (!heap)
    heap = mmap (NULL, HEAP_SIZE, PROT_READ | PROT_WRITE,
                 MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  assert (heap != MAP_FAILED);
  ASAN_UNPOISON_MEMORY_REGION (heap, used);
  used = 0;
  memset (unused, 0, sizeof unused);
  json_set_alloc_funcs (take, __wrap_free);
}

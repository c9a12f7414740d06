/* Memory for the agent, which exits if there is none. */
#ifndef TWINLOG_LIB_ALLOCATE_H
#define TWINLOG_LIB_ALLOCATE_H

#include <stdio.h>
#include <stdlib.h>

static inline void *
allocated (void *memory)
{
  if (memory == NULL) {
    perror ("twinlog");
    exit (EXIT_FAILURE);
  }
  return memory;
}

/* N elements of zeroes; N may be 0. */
static inline void *
allocate (size_t n, size_t size)
{
  return allocated (calloc (n ? n : 1, size));
}

/* Add an uninitialized element to ARRAY, which has N; the result is its place.
 */
#define APPEND(array, n)                                                       \
  ((array) = allocated (reallocarray (array, (n) + 1, sizeof *(array))),       \
   &(array)[(n)++])

#endif

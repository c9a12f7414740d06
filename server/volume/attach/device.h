/* The kernel's nbd and ublk devices, as sysfs and /proc show them.  An index
 * names one device of either kind.  One thread.
 */
#ifndef TWINLOG_ATTACH_DEVICE_H
#define TWINLOG_ATTACH_DEVICE_H

#include <stddef.h>
#include <stdint.h>

#define DEVICE_NONE (-1)
#define DEVICE_SEVERAL (-2)
#define DEVICE_IDENTIFIER_SIZE 128

#define DEVICE_UBLK (1 << 24) /* in an index; that of /dev/nbdN is N */

static inline bool
device_is_ublk (int index)
{
  return index >= DEVICE_UBLK;
}

/* The index of /dev/ublkbNUMBER, and back. */
static inline int
device_ublk (uint32_t number)
{
  return DEVICE_UBLK + (int)number;
}

static inline uint32_t
device_number (int index)
{
  return (uint32_t)index % DEVICE_UBLK;
}

/* The index of nbdN or ublkbN, with or without /dev/; or DEVICE_NONE. */
int device_parse (const char *name);

/* The kernel's name of it, without /dev/. */
struct device_word {
  char text[24];
};
struct device_word device_word (int index);

/* What the kernel keeps with a device of ours: which volume it is. */
void device_identifier (const char *uuid, const char *volume, char *text);

/* The device whose identifier names VOLUME, DEVICE_NONE, or DEVICE_SEVERAL. */
int device_find (const char *volume);

/* Is the device there, and with this identifier? */
bool device_has (int index, const char *identifier);

/* The volume that the device is of; false: none of ours. */
bool device_volume (int index, char *volume, size_t size);
bool device_is_of (int index, const char *volume);

/* Bytes; 0: nothing is connected. */
uint64_t device_size (int index);

/* Is COMM the name of a udev process?  udev opens each device to see what it
 * is, and waits there if the device has no connection; nothing depends on its
 * answer.
 */
bool device_user_is_udev (const char *comm);

/* Who uses the device or a partition of it?  False: nobody. */
bool device_in_use (int index, char *who, size_t size);

/* The same, after a short wait for a process that only looks, such as blkid or
 * a program of udev's rules.
 */
bool device_stays_in_use (int index, char *who, size_t size);

/* The first line of a file of the device's directory in sysfs; false: there is
 * none.
 */
bool device_get (int index, const char *file, char *text, size_t size);

/* Write TEXT into a file of the device's directory in sysfs; false with errno
 * set.
 */
bool device_set (int index, const char *file, const char *text);

/* ---- Its name, the same for whichever device there is: device_name.c ---- */

#define DEVICE_NAME_SIZE 128

/* /dev/disk/by-id/twinlog-VOLUME, into PATH of DEVICE_NAME_SIZE bytes. */
void device_name_path (const char *volume, char *path);

/* See to it that the name leads to the device: by udev where that runs and
 * has our rule, else by a link of our own.  False with errno set.
 */
bool device_name_make (const char *volume, int index);

/* The device is gone: so is the name, where it leads there. */
void device_name_remove (const char *volume, int index);

#endif

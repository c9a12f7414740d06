/* The values of the parameters that describe the machine around the node: its
 * shared disks, its fence and its way to the clients.
 */
#include "config/typed.h"
#include "config/serve_address.h"
#include "config/table.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORDS 4 /* one more than any value has */

struct words {
  char *text; /* to be freed */
  const char *word[WORDS];
  unsigned n;
};

/* Split TEXT at SEPARATORS; words behind the last place are dropped.  False
 * where memory is short.
 */
static bool
split (struct words *words, const char *text, const char *separators)
{
  char *rest, *word;

  *words = (struct words){.text = strdup (text)};
  if (!words->text)
    return false;
  for (word = strtok_r (words->text, separators, &rest);
       word && words->n < WORDS; word = strtok_r (NULL, separators, &rest))
    words->word[words->n++] = word;
  return true;
}

/* Make the WORDS, with one space between them, the value of KEY. */
static const char *
join (struct tl_parameters *p, enum tl_key key, const char **field,
      const struct words *words)
{
  size_t size = 1;
  char *end;

  for (unsigned i = 0; i < words->n; i++)
    size += strlen (words->word[i]) + 1;
  free (p->paths[key]);
  *field = end = p->paths[key] = calloc (1, size);
  if (!end)
    return "out of memory";
  for (unsigned i = 0; i < words->n; i++)
    end = stpcpy (i ? stpcpy (end, " ") : end, words->word[i]);
  return NULL;
}

/* ---- The arbiter ---- */

static const char *
check_disks (const struct words *disks, char *space, size_t space_size)
{
  for (unsigned i = 0; i < disks->n; i++) {
    const char *disk = disks->word[i];

    if (disk[0] != '/' || strchr ("/;", disk[strlen (disk) - 1]) ||
        strpbrk (disk, "*?\"")) {
      snprintf (space, space_size,
                "%.100s is not the absolute path of a partition; write it in "
                "full, such as /dev/disk/by-id/wwn-0x5000c500a1b2c3d4-part9",
                disk);
      return space;
    }
    for (unsigned j = 0; j < i; j++)
      if (strcmp (disk, disks->word[j]) == 0) {
        snprintf (space, space_size,
                  "%.160s is named twice; give three different disks", disk);
        return space;
      }
  }
  /* A third may follow on another line. */
  return disks->n == 0 || disks->n > 3 ? TL_DISK_COUNT : NULL;
}

const char *
tl_parse_arbiter_disks (struct tl_parameters *p, const char *text, char *space,
                        size_t space_size)
{
  struct words disks;
  const char *bad;

  if (!split (&disks, text, " \t,"))
    return "out of memory";
  bad = check_disks (&disks, space, space_size);
  if (!bad)
    bad = join (p, TL_KEY_ARBITER_DISKS, &p->config.arbiter_disks, &disks);
  free (disks.text);
  return bad;
}

char *
tl_arbiter_disks_command (const char *disks)
{
  static const char begin[] = "twinlog-arbiter-disk --disks '";
  static const char quote[] = "'\\''";
  char *command = malloc (sizeof begin + strlen (disks) * strlen (quote) + 1);
  char *end;

  if (!command)
    return NULL;
  end = stpcpy (command, begin);
  for (; *disks; disks++)
    if (*disks == '\'')
      end = stpcpy (end, quote);
    else
      *end++ = *disks;
  stpcpy (end, "'");
  return command;
}

/* ---- takeover= ---- */

/* A mistyped "on" must not become a command that is first run, and fails, when
 * the other machine has died.  So a command has a path or an argument.
 */
const char *
tl_parse_takeover (struct tl_parameters *p, const char *text, char *space,
                   size_t space_size)
{
  const char *bad = NULL;
  struct words words;
  bool on, is_switch;

  if (!split (&words, text, " \t\"'"))
    return "out of memory";
  is_switch = words.n > 0 && !tl_on_or_off (&on, words.word[0]);
  p->config.fence_command = NULL;
  if (is_switch && words.n == 1)
    p->config.fence = on ? TL_FENCE_RESERVATION : TL_FENCE_OFF;
  else if (is_switch || words.n == 0 ||
           (words.n == 1 && words.word[0][0] != '/'))
    bad = "expected on, off, or a command that powers the other machine off; "
          "give a command without arguments by its absolute path";
  else {
    p->config.fence = TL_FENCE_COMMAND;
    p->config.fence_command = text;
  }
  free (words.text);
  return bad;
}

/* /dev/watchdog is another name of the first device. */
const char *
tl_parse_watchdog (struct tl_parameters *p, const char *text, char *space,
                   size_t space_size)
{
  bool on = true;
  int end = 0;

  sscanf (text, "/dev/watchdog%n%*2[0-9]%n", &end, &end);
  if (end > 0 && !text[end])
    p->config.watchdog = text;
  else if (strcasecmp (text, "auto") == 0 || !tl_on_or_off (&on, text))
    p->config.watchdog = on ? "auto" : "off";
  else
    return "expected auto, off, or a device such as /dev/watchdog1";
  return NULL;
}

/* The text becomes a header, and must not name a file, a pipe or an option. */
const char *
tl_parse_alert_mail (struct tl_parameters *p, const char *text, char *space,
                     size_t space_size)
{
  bool on;

  if (!tl_on_or_off (&on, text)) {
    p->config.alert_mail = on ? "root" : "off";
    return NULL;
  }
  for (const char *at = text; strlen (text) <= 900; at++) {
    int end = 0;

    sscanf (at, " %*1[A-Za-z0-9_]%n%*[A-Za-z0-9_.+=-]%n", &end, &end);
    if (end == 0)
      break;
    at += end;
    end = 0;
    sscanf (at, "@%*[A-Za-z0-9.-]%n", &end);
    at += end + strspn (at + end, " ");
    if (!*at) {
      p->config.alert_mail = text;
      return NULL;
    }
    if (*at != ',')
      break;
  }
  return "expected off, or plain addresses with commas between them, such as "
         "root,ops@example.org";
}

/* ---- The way to the clients ---- */

/* What Linux allows, without the characters of lists and of quoting. */
static bool
is_interface (const char *name)
{
  return strlen (name) < IF_NAMESIZE && !strpbrk (name, "/: \t,;\"'\\") &&
         name[0] != '-' && strcmp (name, ".") != 0 && strcmp (name, "..") != 0;
}

const char *
tl_parse_watch_link (struct tl_parameters *p, const char *text, char *space,
                     size_t space_size)
{
  p->config.watch_link = text;
  return is_interface (text) ? NULL
                             : "expected the name of one network interface, "
                               "such as eth0, of at most 15 characters";
}

static const char *
check_address (const char *text)
{
  const char *prefix = strchr (text, '/');
  char address[INET6_ADDRSTRLEN + 1];
  struct in6_addr six;
  struct in_addr four;
  unsigned long bits;
  bool is_four;

  snprintf (address, sizeof address, "%.*s", (int)strcspn (text, "/"), text);
  is_four = inet_pton (AF_INET, address, &four) == 1;
  if (!is_four && inet_pton (AF_INET6, address, &six) != 1)
    return "expected a numeric IPv4 or IPv6 address, without brackets or port, "
           "such as 192.0.2.10/24 eth0";
  if (is_four ? four.s_addr == INADDR_ANY || ntohl (four.s_addr) >> 28 >= 14
              : IN6_IS_ADDR_UNSPECIFIED (&six) || IN6_IS_ADDR_MULTICAST (&six))
    return "this cannot be the address of a host; give the one that the "
           "clients use";
  if (!prefix++)
    return "the prefix length is missing; write ADDRESS/PREFIX INTERFACE, such "
           "as 192.0.2.10/24 eth0";
  bits = strtoul (prefix, NULL, 10);
  if (prefix[strspn (prefix, "0123456789")] || prefix[0] == '0' || bits == 0 ||
      bits > (is_four ? 32 : 128))
    return is_four ? "expected a prefix length from 1 to 32"
                   : "expected a prefix length from 1 to 128";
  return NULL;
}

/* VALUE keeps the spelling of the address. */
static const char *
append_address (char value[SERVE_LIST_SIZE], const char *address,
                const char *interface)
{
  size_t used = strlen (value);
  struct serve_addresses all;

  snprintf (value + used, SERVE_LIST_SIZE - used, "%s%s %s", used ? ", " : "",
            address, interface);
  if (!serve_list_parse (&all, value))
    return "a volume has at most 16 addresses; remove some";
  if (serve_list_find (&all, &all.at[all.n - 1]) != &all.at[all.n - 1])
    return "this address is given twice; remove one entry";
  return NULL;
}

static const char *
take_address (char value[SERVE_LIST_SIZE], const char *entry)
{
  struct words words;
  const char *bad;

  if (!split (&words, entry, " \t"))
    return "out of memory";
  if (words.n == 3 && strcmp (words.word[1], "dev") == 0) /* as for ip(8) */
    words.word[1] = words.word[--words.n];
  bad = words.n ? check_address (words.word[0])
                : "expected ADDRESS/PREFIX INTERFACE on both sides of a comma";
  if (!bad && words.n > 2 && strchr (words.word[2], '/'))
    bad = "expected a comma before the next address";
  if (!bad && (words.n != 2 || !is_interface (words.word[1])))
    bad = "expected the name of one network interface after the address, such "
          "as 192.0.2.10/24 eth0";
  if (!bad)
    bad = append_address (value, words.word[0], words.word[1]);
  free (words.text);
  return bad;
}

const char *
tl_parse_serve_address (struct tl_parameters *p, const char *text, char *space,
                        size_t space_size)
{
  char value[SERVE_LIST_SIZE] = "", *copy = strdup (text), *rest = copy;
  const char *bad = copy ? NULL : "out of memory";
  unsigned n = 0;

  for (; rest && !bad; n++)
    bad = take_address (value, strsep (&rest, ","));
  free (copy);
  if (!bad)
    return join (p, TL_KEY_SERVE_ADDRESS, &p->config.serve_address,
                 &(struct words){.word = {value}, .n = 1});
  if (!strchr (text, ','))
    return bad;
  snprintf (space, space_size, "entry %u: %s", n, bad);
  return space;
}

const char *
tl_parse_serve_nfs (struct tl_parameters *p, const char *text, char *space,
                    size_t space_size)
{
  char **path = &p->paths[TL_KEY_SERVE_NFS];
  const char *bad;

  if (text[0] != '/' || !text[strspn (text, "/.")])
    return "expected the absolute path of a directory on the pool, such as "
           "/tank/nfs-state";
  free (*path);
  *path = NULL;
  bad = tl_typed_directory (text, path, space, space_size);
  p->config.serve_nfs = *path;
  if (bad)
    return bad;
  for (size_t n = strlen (*path); (*path)[n - 1] == '/'; n--)
    (*path)[n - 1] = '\0';
  return NULL;
}

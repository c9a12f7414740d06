#include "bench/options.h"
#include "arguments.h"
#include "lib/say.h"

#include "config/typed.h"
#include "config/address.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECTOR 512
#define RTT_MAX UINT64_C (10000000000) /* nanoseconds */
#define RATE_MAX 10000.0               /* Gbit a second */
#define SECONDS_DEFAULT 800000         /* microseconds */
#define SECONDS_POOL 5000000           /* zfs_txg_timeout */
#define POOL_MAX 200 /* leaves room for the temporary dataset */
#define ITEM 64      /* bytes of one value of a list */

/* Copy TEXT up to its first comma, or its end.  Returns that place, or NULL if
 * the item is too long.
 */
static const char *
take_item (const char *text, char item[ITEM])
{
  size_t length = strcspn (text, ",");

  if (length >= ITEM)
    return NULL;
  memcpy (item, text, length);
  item[length] = '\0';
  return text + length;
}

/* A list with commas, of SIZES or else of plain numbers; true if all of it is
 * from 1 to MOST in steps of STEP.
 */
static bool
parse_list (const char *text, bool sizes, uint64_t step, uint64_t most,
            struct bench_list *list)
{
  list->n = 0;
  do {
    char item[ITEM];
    uint64_t number;

    text = take_item (text, item);
    if (!text || (!sizes && item[strspn (item, "0123456789")]) ||
        tl_typed_size (&number, item) || number == 0 || number > most ||
        number % step || list->n == BENCH_VALUES)
      return false;
    list->value[list->n++] = (uint32_t)number;
  } while (*text++);
  return true;
}

/* Gbit a second: digits, perhaps with a point. */
static bool
parse_rate (const char *text, double *rate)
{
  char *end;

  if (text[0] == '.' || text[strspn (text, "0123456789.")])
    return false;
  *rate = strtod (text, &end);
  return !*end && *rate > 0 && *rate <= RATE_MAX;
}

static int
bad (char *error, size_t error_size, enum option option, const char *value,
     const char *expected)
{
  return command_explain (-1, error, error_size, "--%s %.60s: expected %s",
                          option_name (option), value, expected);
}

static int
parse_link (const char *text, struct bench_options *options)
{
  char item[ITEM];
  const char *comma = take_item (text, item);
  uint64_t time;

  if (!comma || !*comma || !tl_typed_time (&time, item, "us") || time == 0 ||
      time > RTT_MAX)
    return -1;
  options->round_trip = (double)time / 1000;
  return parse_rate (comma + 1, &options->rate) ? 0 : -1;
}

/* Options that exclude each other, or need one another. */
static int
check_together (const struct arguments *arguments, char *error,
                size_t error_size)
{
  const bool *given = arguments->given;
  bool node = arguments->volume || given[OPTION_CONTROL];
  const char *text = NULL;

  if (given[OPTION_ANSWER] && node)
    text = "--answer takes no volume";
  else if (given[OPTION_URI] && (node || given[OPTION_SOCKET]))
    text = "one target: --uri, or a volume and its --socket";
  else if (given[OPTION_OVERWRITE] && !node && !given[OPTION_URI] &&
           !given[OPTION_SOCKET])
    text = "--overwrite of what?  Name the volume, --socket or --uri";
  else if (given[OPTION_CONTROL] && !arguments->volume && !given[OPTION_SOCKET])
    text = "--control needs the volume, or --socket, to find its NBD socket";
  else if (given[OPTION_LINK] && !given[OPTION_PING] &&
           (node || given[OPTION_URI] || given[OPTION_SOCKET]))
    text = "--link needs --ping here: the present link must be measured first";
  return text ? command_explain (-1, error, error_size, "%s", text) : 0;
}

static bool
is_dataset (const char *name)
{
  for (const char *c = name; *c; c++)
    if (!isalnum ((unsigned char)*c) && !strchr ("_-.: /", *c))
      return false;
  return isalpha ((unsigned char)name[0]) && strlen (name) <= POOL_MAX;
}

static int
check_pool (const struct arguments *arguments,
            const struct bench_options *options, char *error, size_t error_size)
{
  const bool *given = arguments->given;

  if (!is_dataset (arguments->value[OPTION_POOL]))
    return bad (error, error_size, OPTION_POOL, arguments->value[OPTION_POOL],
                "a pool or file system, such as tank or tank/home");
  if (arguments->volume)
    return command_explain (-1, error, error_size,
                            "one target: --pool, or a volume");
  if (given[OPTION_PING] == given[OPTION_LINK])
    return command_explain (-1, error, error_size,
                            "--pool needs either --ping ADDRESS:PORT, where "
                            "the peer runs twinlog bench --answer, or --link, "
                            "such as --link 50,10 for 50 us and 10 Gbit/s");
  if (options->sizes.n * options->depths.n > BENCH_VALUES)
    return command_explain (
        -1, error, error_size,
        "--pool takes at most %d combinations of --size and --depth",
        BENCH_VALUES);
  return 0;
}

static int
check_addresses (const struct arguments *arguments, char *error,
                 size_t error_size)
{
  static const enum option taken[] = {OPTION_PING, OPTION_ANSWER};
  struct tl_address address;

  for (unsigned i = 0; i < 2; i++)
    if (arguments->given[taken[i]] &&
        tl_address_parse_loosely (arguments->value[taken[i]], &address, error,
                                  error_size) == -1)
      return bad (error, error_size, taken[i], arguments->value[taken[i]],
                  "ADDRESS:PORT, such as 10.0.0.2:10900");
  return 0;
}

int
bench_options_parse (const struct arguments *arguments,
                     struct bench_options *options, char *error,
                     size_t error_size)
{
  const char *const *value = arguments->value;
  uint64_t time = SECONDS_DEFAULT;

  *options = (struct bench_options){
      .sizes = {5, {4 << 10, 8 << 10, 32 << 10, 128 << 10, 1 << 20}},
      .depths = {5, {1, 4, 10, 16, 32}},
      .connections = {2, {1, 4}},
  };
  if (value[OPTION_POOL]) {
    options->sizes = (struct bench_list){1, {8 << 10}};
    options->depths = (struct bench_list){2, {1, 32}};
    time = SECONDS_POOL;
  }
  if (value[OPTION_SIZE] && !parse_list (value[OPTION_SIZE], true, SECTOR,
                                         BENCH_SIZE_MAX, &options->sizes))
    return bad (error, error_size, OPTION_SIZE, value[OPTION_SIZE],
                "bytes from 512 to 16M in steps of 512, such as 4K,128K");
  if (value[OPTION_DEPTH] && !parse_list (value[OPTION_DEPTH], false, 1,
                                          BENCH_DEPTH_MAX, &options->depths))
    return bad (error, error_size, OPTION_DEPTH, value[OPTION_DEPTH],
                "numbers from 1 to 256, such as 1,16");
  if (value[OPTION_CONNECTIONS] &&
      !parse_list (value[OPTION_CONNECTIONS], false, 1, BENCH_CONNECTIONS_MAX,
                   &options->connections))
    return bad (error, error_size, OPTION_CONNECTIONS,
                value[OPTION_CONNECTIONS], "numbers from 1 to 64, such as 1,4");
  options->duration = (int64_t)(arguments->time[OPTION_SECONDS] ?: time) * 1000;
  if (value[OPTION_LINK] && parse_link (value[OPTION_LINK], options) == -1)
    return bad (error, error_size, OPTION_LINK, value[OPTION_LINK],
                "microseconds,Gbit/s such as 12,25");
  if (check_addresses (arguments, error, error_size) == -1)
    return -1;
  return value[OPTION_POOL] ? check_pool (arguments, options, error, error_size)
                            : check_together (arguments, error, error_size);
}

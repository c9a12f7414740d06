/* The state file.  What is taken is written back as the same JSON; what is
 * refused changes nothing.  The input is tried as it is, and with the checksum
 * that its record has.
 */
#include "fuzz.h"

#include "core/frame.h"
#include "core/map.h"
#include "state/record.h"

#include <inttypes.h>
#include <jansson.h>

/* FILE is the JSON of TEXT, or NULL. */
static void
try_text (const char *text, size_t length, const json_t *file)
{
  static const struct tl_record blank;
  struct tl_record record = blank;
  const char *why;
  char *printed;
  json_t *again;

  if (tl_record_parse (text, length, &record, &why) == -1) {
    fuzz_one_line (why);
    HOLDS (memcmp (&record, &blank, sizeof record) == 0);
    return;
  }
  HOLDS (tl_name_valid (record.volume) && tl_name_valid (record.node));
  HOLDS (tl_view_valid (&record.view) && tl_view_valid (&record.proposal));
  HOLDS (record.size > 0 && record.size % TL_BLOCK == 0);
  HOLDS (record.pin.plain ==
         (json_integer_value (json_object_get (file, "version")) < 5));
  HOLDS (!record.pin.key[0] || tl_fingerprint_valid (record.pin.key));
  printed = tl_record_print (&record, &why);
  HOLDS (printed);
  again = json_loads (printed, 0, NULL);
  HOLDS (json_equal (file, again));
  json_decref (again);
  free (printed);
}

void
fuzz_one (struct tl_reader *in)
{
  json_t *file = json_loadb ((const char *)in->at, in->left, 0, NULL);
  char *text = json_dumps (json_object_get (file, "record"),
                           JSON_COMPACT | JSON_SORT_KEYS);

  try_text ((const char *)in->at, in->left, file);
  if (text) {
    uint64_t sum = tl_payload_checksum (text, strlen (text));

    free (text);
    json_object_set_new (file, "checksum", json_sprintf ("%016" PRIx64, sum));
    text = json_dumps (file, JSON_COMPACT);
    try_text (text, strlen (text), file);
  }
  free (text);
  json_decref (file);
}

/* Without the white space, where a change tells nothing. */
static void
seed (const struct tl_record *record)
{
  const char *why;
  char *text = tl_record_print (record, &why);

  HOLDS (text);
  for (const char *at = text; *at; at++)
    if (*at > ' ')
      seed_bytes (at, 1);
  seed_end ();
  free (text);
}

void
fuzz_seeds (void)
{
  struct tl_record record = {
      .volume = "v", .node = "a", .size = 1 << 20, .pin.plain = true};

  seed (&record);
  record.uuid.bytes[0] = 1;
  memset (record.peer, 'b', TL_NAME_SIZE - 1);
  for (unsigned i = 1; i <= TL_HISTORY + 1; i++) {
    struct tl_view view = seed_view (i);

    tl_record_push (&record, &view);
    record.proposal = seed_view (i + 1);
    record.spool = i > 2;
    if (i > 1 && record.n_waived < TL_WAIVED)
      record.waived[record.n_waived++] = (struct tl_past){i + 1, 99};
    if (i <= 3 || i > TL_HISTORY)
      seed (&record);
  }
  record.n_history = 1;
  record.pin.plain = false;
  seed (&record);
  memset (record.pin.key, 'k', TL_FINGERPRINT_SIZE - 2);
  record.pin.key[TL_FINGERPRINT_SIZE - 2] = '=';
  seed (&record);
}

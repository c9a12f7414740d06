#include "metrics/metrics.h"

#include "unit.h"

/* What `twinlog metrics` makes of JSON, an array of nodes; to be freed. */
static char *
text_of (const char *json)
{
  json_t *nodes = json_loads (json, 0, NULL);
  char *text = NULL;
  size_t size;
  FILE *stream = open_memstream (&text, &size);

  ck_assert_ptr_nonnull (nodes);
  ck_assert_ptr_nonnull (stream);
  metrics_write (nodes, stream);
  ck_assert_int_eq (fclose (stream), 0);
  json_decref (nodes);
  return text;
}

static void
has (const char *text, const char *line)
{
  ck_assert_msg (strstr (text, line) != NULL, "no %s in:\n%s", line, text);
}

START_TEST (labels_are_escaped)
{
  char *text = text_of ("[{\"name\": \"a\\\"b\\\\c\\nd\"}]");

  ck_assert_str_eq (text, "# HELP twinlog_up Whether the node answers.\n"
                          "# TYPE twinlog_up gauge\n"
                          "twinlog_up{volume=\"a\\\"b\\\\c?d\"} 0\n");
  free (text);
}
END_TEST

START_TEST (what_is_not_known_is_left_out)
{
  char *text = text_of ("[{\"name\": \"v\", \"node\": \"a\", \"role\": \"New\","
                        " \"copies\": 2, \"spool\": null, \"trouble\": \"\"},"
                        " {\"name\": \"w\", \"node\": \"a\", \"copies\": null,"
                        " \"trouble\": \"much\", \"suspended\": true}]");

  has (text, "twinlog_up{volume=\"v\"} 1\ntwinlog_up{volume=\"w\"} 0\n");
  has (text, "twinlog_role{volume=\"v\",node=\"a\",state=\"Primary\"} 0\n");
  has (text, "twinlog_copies{volume=\"v\",node=\"a\"} 2\n");
  has (text, "twinlog_trouble{volume=\"v\",node=\"a\"} 0\n"
             "twinlog_trouble{volume=\"w\",node=\"a\"} 1\n");
  has (text, "twinlog_suspended{volume=\"w\",node=\"a\"} 1\n");
  ck_assert_ptr_null (strstr (text, "twinlog_copies{volume=\"w\""));
  ck_assert_ptr_null (strstr (text, "spool"));
  ck_assert_ptr_null (strstr (text, "duration"));
  free (text);
}
END_TEST

/* A bucket has what took as long as its end, and no longer. */
START_TEST (buckets_end_where_they_say)
{
  char *text = text_of (
      "[{\"name\": \"v\", \"latency-us\": {\"write\": {\"sum\": 1500000,"
      " \"histogram\": [[15, 1], [16, 2], [8388607, 4],"
      " [8912895, 8]]}}}]");

  has (text, "_bucket{volume=\"v\",kind=\"write\",le=\"0.000016\"} 1\n");
  has (text, "_bucket{volume=\"v\",kind=\"write\",le=\"0.000032\"} 3\n");
  has (text, "_bucket{volume=\"v\",kind=\"write\",le=\"4.194304\"} 3\n");
  has (text, "_bucket{volume=\"v\",kind=\"write\",le=\"8.388608\"} 7\n"
             "twinlog_request_duration_seconds_bucket{volume=\"v\","
             "kind=\"write\",le=\"+Inf\"} 15\n");
  has (text, "_sum{volume=\"v\",kind=\"write\"} 1.500000\n");
  has (text, "_count{volume=\"v\",kind=\"write\"} 15\n");
  free (text);
}
END_TEST

START_TEST (write_through_warns)
{
  char *text = text_of (
      "[{\"name\": \"v\", \"write-through\": {\"warning\": \"why\"}}]");

  has (text,
       "twinlog_takeover_finding{volume=\"v\","
       "reason=\"no-write-through\",machine=\"\",weight=\"warning\"} 1\n");
  free (text);
}
END_TEST

UNIT_MAIN ("metrics", labels_are_escaped, what_is_not_known_is_left_out,
           buckets_end_where_they_say, write_through_warns)

/* server/takeover/serve/exports.c */
#include "unit.h"

#include "serve/exports.h"

#include <sys/mman.h>
#include <unistd.h>

static void
means (const char *text, const char *expected)
{
  int fd = memfd_create ("exports", 0);
  json_t *exports = json_object ();
  char path[32], *result;

  dprintf (fd, "%s", text);
  snprintf (path, sizeof path, "/proc/self/fd/%d", fd);
  exports_read (path, exports);
  result = json_dumps (exports, JSON_COMPACT | JSON_SORT_KEYS);
  ck_assert_str_eq (result, expected);
  free (result);
  json_decref (exports);
  close (fd);
}

START_TEST (one_export_typed_in_many_ways)
{
  static const char *const texts[] = {
      "\"/t/a b\" x(rw,fsid=1) y",
      "# /old z\r\n\r\n  /t/a\\040b/\ty(ro,sync)  x(fsid=1,rw,mp) # z\r\n",
      "/t/a\" \"b -rw x(fsid=1) \\\n   y(ro)\n",
      "/t/a\\040b y()\n/t/a\\040b x(rw,rw,fsid=1,no_subtree_check) y(rw)\n"};

  for (int i = 0; i < UNIT_COUNT (texts); i++)
    means (texts[i], "{\"/t/a b\":{\"x\":\",fsid=1,rw,\",\"y\":\",\"}}");
}
END_TEST

START_TEST (everybody)
{
  means ("/t x (rw)", "{\"/t\":{\"*\":\",rw,\",\"x\":\",\"}}");
  means ("/t -async", "{\"/t\":{\"*\":\",async,\"}}");
  means ("\"/t\\", "{\"/t\\\\\":{\"*\":\",\"}}");
  means ("", "{}");
}
END_TEST

START_TEST (options_in_order)
{
  means ("/t -rw x -async y", "{\"/t\":{\"x\":\",rw,\",\"y\":\",async,rw,\"}}");
  means ("/t x(sec=krb5,rw,sec=sys,ro)",
         "{\"/t\":{\"x\":\",sec=krb5, sec=krb5 rw sec=sys ro\"}}");
  means ("/t x(sec=krb5,ro,sec=sys)",
         "{\"/t\":{\"x\":\",sec=krb5, sec=krb5 ro sec=sys\"}}");
}
END_TEST

START_TEST (overlaps)
{
  static const struct {
    const char *one, *other;
    bool overlap;
  } pairs[] = {{"192.0.2.0/28", "192.0.2.0/24", true},
               {"192.0.2.16/28", "192.0.2.0/255.255.255.0", true},
               {"192.0.2.16/28", "192.0.2.0/255.255.255.240", false},
               {"fd00::/16", "fd00:1::/64", true},
               {"fd00::/64", "fd00:1::/64", false},
               {"::/0", "192.0.2.0/24", false},
               {"*.lab.example", "web*.EXAMPLE", true},
               {"*.lab.example", "*.web.example", false},
               {"db?.example", "web*", false},
               {"*", "*.example", false},
               {"@a", "@b", true},
               {"@a", "192.0.2.0/24", false},
               {"192.0.2.1", "192.0.2.0/24", false}};

  for (int i = 0; i < UNIT_COUNT (pairs); i++)
    ck_assert_msg (
        exports_overlap (pairs[i].one, pairs[i].other) == pairs[i].overlap &&
            exports_overlap (pairs[i].other, pairs[i].one) == pairs[i].overlap,
        "%s and %s", pairs[i].one, pairs[i].other);
}
END_TEST

UNIT_MAIN ("exports", one_export_typed_in_many_ways, everybody,
           options_in_order, overlaps)

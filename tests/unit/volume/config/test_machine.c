/* The parameters of a takeover, as people type them into the file. */
#include "given.h"

#define DISK "arbiter-disks = /dev/a\n"

/* 0, or -1 with the first error. */
static int
read_file (const char *text)
{
  write_file (text);
  if (set ("config", file) == -1)
    return -1;
  set_required ();
  return check ();
}

static const struct {
  const char *text;
  enum tl_key key;
  const char *taken;
} good[] = {
    {"arbiter-disks = /a,/b ,\t/c, # three\n", TL_KEY_ARBITER_DISKS,
     "/a /b /c"},
    {DISK "arbiter-disks = /b\narbiter-disks = /c\n", TL_KEY_ARBITER_DISKS,
     "/dev/a /b /c"},
    {"arbiter_disks = \"/a /b /c\"\n", TL_KEY_POLICY, "arbiter"},
    {DISK, TL_KEY_ARBITER_TIMEOUT, "10"},
    {DISK "arbiter-timeout = 2500ms\n", TL_KEY_ARBITER_TIMEOUT, "2.5"},
    {"arbiter = /x\n", TL_KEY_ARBITER_TIMEOUT, NULL},
    {DISK, TL_KEY_AUTO_PROMOTE, "off"},
    {DISK "takeover = on\n", TL_KEY_AUTO_PROMOTE, "on"},
    {DISK "takeover = /bin/true\n", TL_KEY_AUTO_PROMOTE, "on"},
    {DISK "takeover = Yes\nauto-promote = on\n", TL_KEY_TAKEOVER, "on"},
    {DISK "takeover = \"true\"\n", TL_KEY_TAKEOVER, "on"},
    {"takeover = false\n", TL_KEY_TAKEOVER, "off"},
    {DISK "takeover = fence 'a b' # c\n", TL_KEY_TAKEOVER, "fence 'a b'"},
    {"alert-delay = 2min\n", TL_KEY_ALERT_DELAY, "120"},
    {"alert-delay = 1 h\n", TL_KEY_ALERT_DELAY, "3600"},
    {"watch-link = bond0.100\n", TL_KEY_WATCH_LINK, "bond0.100"},
    {"alert-mail = No\n", TL_KEY_ALERT_MAIL, "off"},
    {"alert-mail = a, b+c@d.org\n", TL_KEY_ALERT_MAIL, "a, b+c@d.org"},
    {"watchdog = No\n", TL_KEY_WATCHDOG, "off"},
    {"watchdog = /dev/watchdog\n", TL_KEY_WATCHDOG, "/dev/watchdog"},
    {"watchdog = /dev/watchdog1\n", TL_KEY_WATCHDOG, "/dev/watchdog1"},
    {"serve-address = 192.0.2.1/24  dev eth0\n", TL_KEY_SERVE_ADDRESS,
     "192.0.2.1/24 eth0"},
    {"serve-address = 192.0.2.1/24 a ,FD00::1/64 dev b\nserve-address = "
     "10.0.0.1/8 c\n",
     TL_KEY_SERVE_ADDRESS, "192.0.2.1/24 a, FD00::1/64 b, 10.0.0.1/8 c"},
    {"serve-address = 2001:db8::1/128 eth0\n", TL_KEY_SERVE_ADDRESS,
     "2001:db8::1/128 eth0"},
    {"serve-nfs = /tank/nfs//\n", TL_KEY_SERVE_NFS, "/tank/nfs"},
};

START_TEST (test_good)
{
  char text[TL_TAKEN_TEXT];
  const char *name;
  bool standard;

  ck_assert_msg (read_file (good[_i].text) == 0, "%s", error);
  ck_assert_pstr_eq (
      tl_parameters_taken (&p, good[_i].key, &name, &standard, text),
      good[_i].taken);
}
END_TEST

static const struct {
  const char *text, *words;
} bad[] = {
    {"arbiter-disks = /a /b\n", "one or three"},
    {"arbiter-disks = /a /b /c /d /e\n", "one or three"},
    {DISK "arbiter-disks = /b\n", "one or three"},
    {"arbiter-disks = ,\n", "one or three"},
    {"arbiter-disks = /a /b /a\n", "/a is named twice"},
    {"arbiter-disks = sda9\n", "sda9 is not the absolute path"},
    {"arbiter-disks = /dev/*-part9\n", "write it in full"},
    {DISK "arbiter = /x\n", "a volume has one arbiter"},
    {DISK "on-partner-loss = continue\n", "contradicts arbiter-disks=/dev/a"},
    {DISK "arbiter-timeout = 0\n", "from 0.2 to 20"},
    {"arbiter-timeout = 3\n", "needs an arbiter"},
    {"takeover = on\n", "needs an arbiter"},
    {DISK "takeover = on\nnbd = off\n", "leave nbd=off out"},
    {DISK "takeover = on\nauto-promote = off\n", "leave auto-promote out"},
    {DISK "takeover = on\non-partner-loss = error\n", "leave on-partner-loss"},
    {DISK "takeover = enabled\n", "expected on, off, or a command"},
    {DISK "takeover = on/off\n", "expected on, off, or a command"},
    {DISK "takeover = yes please\n", "expected on, off, or a command"},
    {DISK "takeover = ''\n", "expected on, off, or a command"},
    {"watch-link = eth0,eth1\n", "one network interface"},
    {"watch-link = ../eth0\n", "one network interface"},
    {"watch-link = sixteen-letters0\n", "at most 15"},
    {"serve-address = 192.0.2.1 eth0\n", "prefix length is missing"},
    {"serve-address = 192.0.2.1/33 eth0\n", "from 1 to 32"},
    {"serve-address = 192.0.2.1/ eth0\n", "from 1 to 32"},
    {"serve-address = 192.0.2.1/24\n", "interface after the address"},
    {"serve-address = 192.0.2.1/24 a,\n", "both sides of a comma"},
    {"serve-address = 192.0.2.1/24 a fd00::1/64 a\n", "a comma before"},
    {"serve-address = fd00::1/64 a, FD00:0::1/80 b\n", "given twice"},
    {"serve-address = ::2/9 a, ::3/9 a, ::4/9 a, ::5/9 a, ::6/9 a, ::7/9 a, "
     "::8/9 a, ::9/9 a, ::10/9 a, ::11/9 a, ::12/9 a, ::13/9 a, ::14/9 a, "
     "::15/9 a, ::16/9 a, ::17/9 a, ::18/9 a\n",
     "entry 17: a volume has at most 16"},
    {"serve-address = nfs.example/24 eth0\n", "numeric"},
    {"serve-address = 224.0.0.1/24 eth0\n", "address of a host"},
    {"serve-nfs = tank/nfs\n", "absolute path"},
    {"detection = on\n", "carrier, silence or deadline"},
    {"detection = Silence\n", "give takeover="},
    {"on-log-loss = yes\n", "wait or accept"},
    {"on-hang = reset\n", "warn or move"},
    {"hang-timeout = 5\n", "20"},
    {"alert-mail = -oQ\n", "plain addresses"},
    {"alert-mail = |sh\n", "plain addresses"},
    {"alert-mail = /etc/passwd\n", "plain addresses"},
    {"alert-mail = a b\n", "plain addresses"},
    {"alert-mail = a,\n", "plain addresses"},
    {"alert-mail = a@\n", "plain addresses"},
    {"alert-mail = A <a@b>\n", "plain addresses"},
    {"watchdog = /dev/sda\n", "auto, off, or a device"},
    {"watchdog = /dev/watchdog1/../sda\n", "auto, off, or a device"},
    {"on-log-loss = accept\n", "give takeover="},
    {"write-through = on\n", "always or off"},
    {"serve-nfs = /\n", "absolute path"},
};

START_TEST (test_bad)
{
  ck_assert_int_eq (read_file (bad[_i].text), -1);
  ck_assert_msg (strstr (error, bad[_i].words) && strstr (error, file), "%s",
                 error);
}
END_TEST

/* Each is accepted.  Without a cause, it is no mistake either. */
static const struct {
  const char *text, *cause;
} mistakes[] = {
    {"serve-nfs = /tank/a, /tank/b", "one directory"},
    {"serve-nfs = /tank/data 192.0.2.0/24(rw)", "one directory"},
    {"serve-nfs = /tank/nfs state (old)", NULL},
    {"serve-address = 192.0.2.0/24 eth0", "of a network"},
    {"serve-address = 2001:db8::/64 eth0", "of a network"},
    {"serve-address = 192.0.2.127/25 eth0", "broadcast"},
    {"serve-address = fd00::1/64 a, 10.0.0.0/8 a", "10.0.0.0 is the address"},
    {"serve-address = fd00::1/64 a ; 10.0.0.1/8 a", "with commas"},
    {"serve-address = fd00::1/64 a ; /tank is here", NULL},
    {"serve-address = 192.0.2.0/31 eth0", NULL},
    {"serve-address = 192.0.2.0/22 eth0", NULL},
    {"watch-link = Off", "remove the line"},
    {"watch-link = office", NULL},
    {"spool = off", "is a path"},
    {"store = 'None'", "is a path"},
    {"spool = ./off", NULL},
    {"nbd = off", NULL},
    {"alert-command = off", "is a command"},
    {"alert-mail = off", NULL},
    {"serve-check = true", NULL},
    {"arbiter-disks = /a ; /b ; /c", "begins a comment"},
    {"arbiter-disks = /a ; one LUN", NULL},
    {"arbiter-disks = /a # was ; /b", NULL},
    {"arbiter-disks = /a /b /c ; /d failed", NULL},
    {"arbiter-disks = '/a' #/b /c", "with commas"},
    {"arbiter-disks = /a ; /sda\narbiter-disks = /b /c", NULL},
    {"alert-mail = root ; ops@example.org # both", "with commas"},
    {"arbiter-disks = /a ; /b /c (shelf)", "with commas"},
    {"alert-mail = root ; ops@example.org (on call)", "with commas"},
    {DISK "takeover = power off ; the peer's BMC", NULL},
    {DISK "takeover = power off ;; rack 4", NULL},
    {"alert-mail = root ; the default", NULL},
    {"alert-mail = off ; never", NULL},
    {DISK "takeover = request-off b ; wait b", ":2: \";\" begins"},
    {DISK "takeover = \"request-off b\"\t;wait b", "&&"},
    {DISK "takeover = power 'a # b' ; wait", "&&"},
    {DISK "takeover = power -P #secret off", "word in quotes"},
    {DISK "takeover = \"power -P #secret off\"", "word in quotes"},
    {DISK "takeover = power -P '#secret' off; wait # one ; two", NULL},
    {DISK "takeover = sh -c 'a ; b' ; ## both", NULL},
    {DISK "takeover = \"a ; b\"", NULL},
    {DISK "takeover = on ; by reservations", NULL},
    {DISK "takeover = 'on' #reservations", NULL},
    {"arbiter = cd /a ; ./b", "a script"},
    {"notify = true ; logger", "white space"},
    {"notify = find /a -exec b {} \\; -print ;", NULL},
    {"alert-command = post #storage", "word in quotes"},
    {"serve-check = a ; b", "&&"},
    {"serve-nfs = /tank/a ; b/state", "path in quotes"},
    {"spool = /mnt/ssd #2", "path in quotes"},
    {"spool = '/mnt/ssd #2' #new", NULL},
    {"spool = /mnt/a ; on the SSD", NULL},
    {"deadline = 2 #5 ; 7", NULL},
};

START_TEST (test_mistake)
{
  unsigned found = 0;

  ck_assert_int_eq (read_file (mistakes[_i].text), 0);
  for (enum tl_key key = 0; key < TL_KEYS; key++)
    found += tl_parameters_mistake (&p, key, error, sizeof error);
  ck_assert_uint_eq (found, mistakes[_i].cause != NULL);
  ck_assert_msg (strstr (error, mistakes[_i].cause ?: ""), "%s", error);
}
END_TEST

/* A shell gets the paths as one word, whatever their characters. */
START_TEST (test_quoted)
{
  static const char disks[] = "/a'b /c\\x20$HOME /d`e`";
  char script[256], said[256] = "";
  FILE *shell;

  set_required ();
  ck_assert_int_eq (set ("arbiter-disks", disks), 0);
  ck_assert_int_eq (check (), 0);
  snprintf (script, sizeof script, "set -- %s; printf %%s \"$3\"",
            p.config.arbiter);
  shell = popen (script, "r");
  ck_assert_ptr_nonnull (fgets (said, sizeof said, shell));
  ck_assert_int_eq (pclose (shell), 0);
  ck_assert_str_eq (said, disks);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("machine");
  TCase *tcase = tcase_create ("machine");

  tcase_add_checked_fixture (tcase, setup, teardown);
  tcase_add_loop_test (tcase, test_good, 0, UNIT_COUNT (good));
  tcase_add_loop_test (tcase, test_bad, 0, UNIT_COUNT (bad));
  tcase_add_loop_test (tcase, test_mistake, 0, UNIT_COUNT (mistakes));
  tcase_add_test (tcase, test_quoted);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}

/* The links to the clients, in a fake sysfs. */
#include "machine/machine.h"
#include "tree.h"

#define NET "/sys/class/net/"

static enum tl_fact
carrier (const char *name)
{
  return machine_links (&(struct tl_node_config){.watch_link = name}).watched;
}

static void
begin (const char *root)
{
  setenv ("TWINLOG_SYSROOT", unit_path (root), 1);
  put (NET "br0/operstate", "up\n");
  put (NET "br0/lower_tap0", "");
  put (NET "tap0/operstate", "unknown\n");
  put (NET "eth0/device", "");
  put (NET "eth0/operstate", "up\n");
  put (NET "eth1/device", "");
  put (NET "eth1/operstate", "down\n");
}

START_TEST (bridge)
{
  begin ("bridge");
  ck_assert_int_eq (carrier ("tap0"), TL_YES);
  ck_assert_int_eq (carrier ("br0"), TL_YES);
  put (NET "br0/lower_eth1", "");
  ck_assert_int_eq (carrier ("br0"), TL_NO);
  put (NET "br0/lower_eth0", "");
  ck_assert_int_eq (carrier ("br0"), TL_YES);
  put (NET "eth0/brport/state", "2\n");
  ck_assert_int_eq (carrier ("br0"), TL_NO);
  ck_assert_int_eq (carrier ("eth0"), TL_YES);
  put (NET "eth0/brport/state", "3\n");
  ck_assert_int_eq (carrier ("br0"), TL_YES);
  put (NET "br0/operstate", "down\n");
  ck_assert_int_eq (carrier ("br0"), TL_NO);
}
END_TEST

START_TEST (vlan_on_bridge_on_bond)
{
  begin ("vlan");
  put (NET "br0.7/operstate", "up\n");
  put (NET "br0.7/lower_br0", "");
  put (NET "br0/lower_bond0", "");
  put (NET "bond0/bonding", "");
  put (NET "bond0/operstate", "down\n");
  ck_assert_int_eq (carrier ("br0.7"), TL_NO);
  put (NET "bond0/operstate", "up\n");
  put (NET "bond0/lower_eth1", "");
  ck_assert_int_eq (carrier ("br0.7"), TL_NO);
  put (NET "bond0/lower_eth0", "");
  ck_assert_int_eq (carrier ("br0.7"), TL_YES);
}
END_TEST

START_TEST (addresses)
{
  struct tl_node_config config = {.serve_address =
                                      "192.0.2.1/24 absent,192.0.2.2/24 eth0,"
                                      "192.0.2.3/24 eth1,192.0.2.4/24 eth2"};
  struct tl_links links;

  begin ("addresses");
  ck_assert_int_eq (machine_links (NULL).watched, TL_UNKNOWN);
  put (NET "eth2/carrier", "0\n");
  links = machine_links (&config);
  ck_assert (links.watched == TL_UNKNOWN && !links.watched_has_address);
  ck_assert (links.addresses == 4 && links.dead == 2);
  config.watch_link = "eth2";
  links = machine_links (&config);
  ck_assert (links.watched == TL_NO && links.watched_exists);
  ck_assert (links.watched_has_address);
  ck_assert_str_eq (links.first_dead, "eth1");
  put (NET "eth2/carrier", "1\n");
  ck_assert_int_eq (carrier ("eth2"), TL_YES);
  links = machine_links (&(struct tl_node_config){.watch_link = "absent"});
  ck_assert (links.watched == TL_NO && !links.watched_exists && !links.dead);
  ck_assert_str_eq (links.first_dead, "absent");
}
END_TEST

UNIT_MAIN ("links", bridge, vlan_on_bridge_on_bond, addresses)

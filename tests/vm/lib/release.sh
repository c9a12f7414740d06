# shellcheck shell=bash disable=SC2034  # the variables are for the caller
# Which Debian, kernel and OpenZFS the guests have. To be sourced.

refuse() {
  echo "${0##*/}: $1" >&2
  exit 2
}

HOST_SUITE=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
case $HOST_SUITE in
  bookworm) DEBIAN=${TWINLOG_DEBIAN:-12} ;;
  trixie) DEBIAN=${TWINLOG_DEBIAN:-13} ;;
  *) refuse "the virtual machines need a host with Debian 12 or 13" ;;
esac
case $HOST_SUITE:$DEBIAN in
  bookworm:12) SUITE=bookworm LINUX=${TWINLOG_LINUX:-6.1} ;;
  *:13) SUITE=trixie LINUX=${TWINLOG_LINUX:-6.12} ;;
  *) refuse "TWINLOG_DEBIAN is 13, or 12 on a Debian 12 host, not \"$DEBIAN\"" ;;
esac

# LINUX_FROM and ZFS_FROM follow the name of a package for apt.
IMAGE=linux-image-amd64 LINUX_FROM='' ZFS_FROM=''
case $DEBIAN:$LINUX in
  12:6.1 | 13:6.12) ZFS=$SUITE ;;
  12:6.12) ZFS=backports IMAGE=linux-image-6.12-amd64 ;;
  13:backports) ZFS=backports LINUX_FROM=/$SUITE-backports ;;
  *)
    refuse "TWINLOG_LINUX is 6.1 or 6.12 for Debian 12, and 6.12 or backports\
 for Debian 13, not \"$LINUX\" for Debian $DEBIAN"
    ;;
esac
case ${TWINLOG_ZFS:-$ZFS} in
  backports) ZFS=backports ZFS_FROM=/$SUITE-backports ;;
  none) ZFS=none ;;
  "$ZFS") ;;
  *)
    refuse "TWINLOG_ZFS is backports, none, or $SUITE with the default kernel,\
 not \"$TWINLOG_ZFS\""
    ;;
esac

# listed FILE: the first word of each line. If more words follow, one of them
# must be the guests' release or kernel.
listed() {
  awk -v suite="$SUITE" -v linux="$LINUX" '/^[^#]/ {
    wanted = NF == 1
    for (i = 2; i <= NF; i++)
      wanted = wanted || $i == suite || $i == linux
    if (wanted) print $1
  }' "$1"
}

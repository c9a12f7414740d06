# shellcheck shell=bash
# The disk of a Debian with systemd. To be sourced behind fetch.sh; the caller
# sets -eu, HERE and CACHE, and has fail.

# make_disk FILE: what is finished gets its name.
make_disk() {
  local list hook
  WORK=$(mktemp -d "$CACHE/debian-$DEBIAN-$ZFS-new.XXXXXX")
  trap 'rm -rf --one-file-system "$WORK"' EXIT
  trap 'exit 1' INT TERM HUP
  configure_apt "$WORK/apt"
  list=$(listed "$HERE/debian-packages" | paste -sd ,)
  list+=$(printf ",%s$ZFS_FROM" zfsutils-linux zfs-zed lib{nvpair,uutil}3linux)
  # Newer packages of zed depend on the module, which tests/vm/build compiles.
  printf '%s\n' 'Package: zfs-modules' 'Status: install ok installed' \
    'Version: 1' 'Architecture: all' 'Maintainer: none' 'Description: none' '' \
    >"$WORK/status"
  hook="cat '$WORK/status' >>\"\$1/var/lib/dpkg/status\""
  bootstrap "$WORK/apt" "$WORK/root" --essential-hook="$hook" \
    --include="$list" >"$WORK/log" 2>&1 ||
    fail "could not install Debian into a folder" "$WORK/log"
  cp -r "$HERE/debian-guest/." "$WORK/root"
  chroot "$WORK/root" sh -ec 'systemctl enable twinlog-agent systemd-networkd
    systemctl disable multipathd.service multipathd.socket' >"$WORK/log" 2>&1 ||
    fail "could not set up the units" "$WORK/log"
  rm -rf "$WORK/root"/var/cache/apt/* "$WORK/root"/var/lib/apt/lists/*
  truncate -s 3G "$WORK/disk"
  mke2fs -q -F -t ext4 -d "$WORK/root" "$WORK/disk" >"$WORK/log" 2>&1 ||
    fail "could not make a disk of it" "$WORK/log"
  mv "$WORK/disk" "$1"
  rm -rf --one-file-system "$WORK"
}

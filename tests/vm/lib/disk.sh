# shellcheck shell=bash
# The disk of a Debian with systemd. To be sourced behind fetch.sh; the caller
# sets -eu, HERE and CACHE, and has fail.

# make_disk FILE: what is finished gets its name.
make_disk() {
  local list hooks=()
  WORK=$(mktemp -d "$CACHE/debian-$ZFS-new.XXXXXX")
  trap 'rm -rf --one-file-system "$WORK"' EXIT
  trap 'exit 1' INT TERM HUP
  configure_apt "$WORK/apt"
  list=$(sed -e '/^#/d' -e '/^$/d' "$HERE/debian-packages" | paste -sd ,)
  list+=$(printf ",%s$ZFS_FROM" zfsutils-linux zfs-zed lib{nvpair,uutil}3linux)
  # The zed of backports depends on the module, which tests/vm/build compiles.
  printf '%s\n' 'Package: zfs-modules' 'Status: install ok installed' \
    'Version: 1' 'Architecture: all' 'Maintainer: none' 'Description: none' '' \
    >"$WORK/status"
  [ -z "$ZFS_FROM" ] ||
    hooks=("--essential-hook=cat '$WORK/status' >>\"\$1/var/lib/dpkg/status\"")
  # What it mounts there is seen by nobody else, above all not by rm.
  unshare --mount --propagation private mmdebstrap --quiet --mode=root \
    --variant=apt "${hooks[@]}" --include="$list" bookworm "$WORK/root" \
    "$WORK/apt/sources.list" >"$WORK/log" 2>&1 ||
    fail "could not install Debian into a folder" "$WORK/log"
  cp -r "$HERE/debian-guest/." "$WORK/root"
  chroot "$WORK/root" systemctl --quiet enable twinlog-agent systemd-networkd
  chroot "$WORK/root" systemctl --quiet disable multipathd.{service,socket}
  rm -rf "$WORK/root"/var/cache/apt/* "$WORK/root"/var/lib/apt/lists/*
  truncate -s 3G "$WORK/disk"
  mke2fs -q -F -t ext4 -d "$WORK/root" "$WORK/disk" >"$WORK/log" 2>&1 ||
    fail "could not make a disk of it" "$WORK/log"
  mv "$WORK/disk" "$1"
  rm -rf --one-file-system "$WORK"
}

# shellcheck shell=bash
# The kernel of the machines: ZFS compiled for it, and the modules they use.
# To be sourced; the caller sets -eu, HERE, and what fetch.sh does.

# compile_zfs UNPACKED WORK OUT: from the packages in UNPACKED, in WORK, into
# the new folder OUT. Neither headers nor sources are installed here.
compile_zfs() {
  local sources=$1/usr/src extra=$2/extra
  local -x KCFLAGS=-g0 # what is stripped at the end need not be made
  # Debian's headers name each other by the path they would be installed at.
  # Type information for the modules would need pahole.
  sed -i "s|/usr/src|$sources|" "$sources/linux-headers-$KERNEL/Makefile" &&
    sed -i /CONFIG_DEBUG_INFO_BTF_MODULES/d \
      "$sources/linux-headers-$KERNEL/include/config/auto.conf" &&
    mv "$sources"/zfs-* "$2/zfs" &&
    (cd "$2/zfs" && ./configure --with-config=kernel \
      --disable-dependency-tracking \
      --with-linux="$sources/linux-headers-${KERNEL%-*}-common" \
      --with-linux-obj="$sources/linux-headers-$KERNEL") &&
    make -C "$2/zfs" -j "$(nproc)" &&
    mkdir "$extra" &&
    find "$2/zfs/module" -name '*.ko' -exec cp -t "$extra" {} + &&
    strip --strip-debug "$extra"/*.ko &&
    mv -T "$extra" "$3"
}

# pack_modules UNPACKED OUT: those that tests/vm/modules lists, and ZFS, with
# what they need, as a tree below OUT/lib/modules.
pack_modules() {
  local from=$1 out=$2/lib/modules/$KERNEL name list more
  list=
  depmod -b "$from" "$KERNEL" && mkdir -p "$out" || return
  while read -r name; do
    more=$(modprobe -d "$from" -S "$KERNEL" --show-depends "$name") || return
    list+=$more$'\n'
  done < <(listed "$HERE/modules"
    [ "$ZFS" = none ] || echo zfs)
  sed -n 's/^insmod \([^ ]*\).*/\1/p' <<<"$list" | sort -u |
    xargs cp -t "$out" &&
    find "$out" -name '*.xz' -exec unxz {} + &&
    cp -t "$out" "$from/lib/modules/$KERNEL"/modules.{builtin{,.modinfo},order} &&
    depmod -b "$2" "$KERNEL"
}

# shellcheck shell=bash
# Guests of a newer Debian than the host's. Their kernel needs the compiler of
# their release, and their programs need its libraries, so tests/vm/build runs
# again in a root of that release. To be sourced after fetch.sh; the caller sets
# -eu, ROOT, BUILD and CACHE, and has say and fail.

# make_foreign DIR PACKAGES: DIR/root, and the host's own tgt in DIR/host.
make_foreign() {
  WORK=$(mktemp -d "$CACHE/tools-$DEBIAN-new.XXXXXX")
  trap 'rm -rf --one-file-system "$WORK"' EXIT
  trap 'exit 1' INT TERM HUP
  say "Installing the tools of Debian $DEBIAN into a folder"
  LINUX_FROM='' ZFS_FROM='' configure_apt "$WORK/apt"
  mkdir "$WORK/done"
  bootstrap "$WORK/apt" "$WORK/done/root" --skip=cleanup/apt/lists \
    --include="ca-certificates,$2" >"$WORK/log" 2>&1 ||
    fail "could not install Debian into a folder" "$WORK/log"
  mkdir "$WORK"/done/root/mnt/{source,build,cache,out}
  (cd "$WORK" && apt-get download -q tgt && unpack 'done/host' tgt_*.deb) \
    >"$WORK/log" 2>&1 || fail "could not fetch tgt" "$WORK/log"
  mv -T "$WORK/done" "$1"
  rm -rf "$WORK"
}

# build_foreign OUT [OPTION...]: OUT may be the empty string.
build_foreign() {
  local out=$1 list tools
  shift
  list=$("$ROOT/scripts/install-packages" --list run image | paste -sd ,)
  tools=$CACHE/tools-$DEBIAN-$(sha256sum <<<"$list" | cut -c 1-16)
  exec 7>"$CACHE/tools.lock"
  flock 7
  if [ ! -d "$tools" ]; then
    rm -rf --one-file-system "$CACHE/tools-$DEBIAN"-*
    make_foreign "$tools" "$list"
  fi
  cp --remove-destination -t "$tools/root/etc" /etc/{resolv.conf,hosts}
  # shellcheck disable=SC2016  # for the inner shell
  TWINLOG_VM_CACHE=/mnt/cache TMPDIR=/tmp LC_ALL=C PATH=/usr/sbin:/usr/bin \
    unshare --mount --propagation private bash -ec '
      mount --rbind /dev "$0/dev"
      mount --rbind /proc "$0/proc"
      mount --bind "$1" "$0/mnt/source"
      mount --bind "$2" "$0/mnt/cache"
      if [ -n "$4" ]; then
        mount --bind "$3" "$0/mnt/build"
        mount --bind "$4" "$0/mnt/out"
      fi
      exec chroot "$0" /mnt/source/tests/vm/build --built /mnt/build "${@:5}" \
        ${4:+/mnt/out}' "$tools/root" "$ROOT" "$CACHE" "$BUILD" "$out" "$@"
  [ -z "$out" ] || cp -t "$out" "$tools"/host/usr/sbin/{tgtd,tgtadm}
}

# shellcheck shell=bash
# Debian's packages, fetched with an apt configuration of its own: the lists,
# the sources and the packages of this machine stay as they are. To be sourced;
# the caller sets -eu, HERE (tests/vm) and has say and fail.

# Which kernel and which OpenZFS. ZFS_FROM follows the name of a package for apt.
LINUX=${TWINLOG_LINUX:-6.1}
case $LINUX in
  6.1) IMAGE=linux-image-amd64 ZFS=${TWINLOG_ZFS:-bookworm} ;;
  6.12) IMAGE=linux-image-6.12-amd64 ZFS=${TWINLOG_ZFS:-backports} ;;
  *)
    echo "${0##*/}: TWINLOG_LINUX is 6.1 or 6.12, not \"$LINUX\"" >&2
    exit 2
    ;;
esac
case $LINUX:$ZFS in
  6.1:bookworm | *:none) ZFS_FROM= ;;
  *:backports) ZFS_FROM=/bookworm-backports ;;
  *)
    echo "${0##*/}: TWINLOG_ZFS is backports, none, or with Linux 6.1" \
      "bookworm, not \"$ZFS\"" >&2
    exit 2
    ;;
esac

# own_apt DIR COMMAND...: an apt command with the configuration in DIR.
own_apt() {
  local dir=$1
  shift
  APT_CONFIG=$dir/apt.conf "$@"
}

# configure_apt DIR: the mirrors that this machine has, and contrib.
configure_apt() {
  local dir=$1 site release
  mkdir -p "$dir/lists" "$dir/cache" "$dir/debs"
  while read -r site release; do
    echo "deb $site $release main contrib"
    if [ -n "$ZFS_FROM" ] && [ "$release" = bookworm ]; then
      echo "deb $site bookworm-backports main contrib"
    fi
  done >"$dir/sources.list" < <(
    # shellcheck disable=SC2016  # these are apt's variables
    apt-get indextargets --format '$(REPO_URI) $(RELEASE)' \
      'Created-By: Packages' 'Origin: Debian' | sort -u)
  [ -s "$dir/sources.list" ] ||
    fail "apt knows no mirror of Debian; run apt-get update"
  cat >"$dir/apt.conf" <<END
Dir::Etc::sourcelist "$dir/sources.list";
Dir::Etc::sourceparts "-";
Dir::State::lists "$dir/lists";
Dir::Cache "$dir/cache";
APT::Sandbox::User "root";
END
}

# newest_kernel DIR: such as 6.1.0-57-amd64.
newest_kernel() {
  own_apt "$1" apt-cache depends "$IMAGE" |
    sed -n "s/^ *Depends: linux-image-\(${LINUX/./\\.}\..*\)\$/\1/p" | head -n 1
}

# kernel_packages DIR: the kernel, and what compiles modules for it.
kernel_packages() {
  echo "linux-image-$KERNEL"
  [ "$ZFS" != none ] || return 0
  echo "linux-headers-$KERNEL"
  own_apt "$1" apt-cache depends "linux-headers-$KERNEL" |
    sed -n "s,^ *Depends: \(linux-\(headers\|kbuild\)-.*\),\1,p"
}

# zfs_packages DIR: the names of its libraries change with the version.
zfs_packages() {
  printf '%s\n' {zfs-dkms,zfsutils-linux}"$ZFS_FROM"
  own_apt "$1" apt-cache depends "zfsutils-linux$ZFS_FROM" |
    sed -n "s|^ *Depends: \(lib.*[0-9]linux\)\$|\1$ZFS_FROM|p"
}

# fetch DIR: into DIR/debs what tests/vm/packages lists, the kernel and
# OpenZFS; sets KERNEL.
fetch() {
  local dir=$1 names=()
  configure_apt "$dir" && own_apt "$dir" apt-get update -q || return
  KERNEL=$(newest_kernel "$dir")
  [ -n "$KERNEL" ] || fail "Debian has no kernel $LINUX here"
  mapfile -t names < <(sed -e '/^#/d' -e '/^$/d' "$HERE/packages" &&
    kernel_packages "$dir" && zfs_packages "$dir")
  (cd "$dir/debs" && own_apt "$dir" apt-get download -q "${names[@]}")
}

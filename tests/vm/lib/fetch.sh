# shellcheck shell=bash
# Debian's packages, fetched with an apt configuration of its own: the lists,
# the sources and the packages of this machine stay as they are. To be sourced;
# the caller sets -eu and HERE (tests/vm).

# shellcheck source=release.sh
. "$(dirname "${BASH_SOURCE[0]}")/release.sh"

# own_apt DIR COMMAND...: an apt command with the configuration in DIR.
own_apt() {
  local dir=$1
  shift
  APT_CONFIG=$dir/apt.conf "$@"
}

# The mirrors that this machine has, for the guests' release and with contrib.
apt_sources() {
  local site suite
  # shellcheck disable=SC2016  # these are apt's variables
  apt-get indextargets --format '$(REPO_URI) $(CODENAME)' \
    'Created-By: Packages' 'Origin: Debian' | sort -u |
    while read -r site suite; do
      case $suite in
        "$HOST_SUITE" | "$HOST_SUITE"-updates | "$HOST_SUITE"-security)
          echo "deb $site $SUITE${suite#"$HOST_SUITE"} main contrib"
          ;;
      esac
      if [ -n "$LINUX_FROM$ZFS_FROM" ] && [ "$suite" = "$HOST_SUITE" ]; then
        echo "deb $site $SUITE-backports main contrib"
      fi
    done
}

# configure_apt DIR
configure_apt() {
  local dir=$1
  mkdir -p "$dir/lists" "$dir/cache" "$dir/debs"
  apt_sources >"$dir/sources.list"
  if [ ! -s "$dir/sources.list" ]; then
    echo "${0##*/}: apt knows no mirror of Debian; run apt-get update" >&2
    return 1
  fi
  cat >"$dir/apt.conf" <<END
Dir::Etc::sourcelist "$dir/sources.list";
Dir::Etc::sourceparts "-";
Dir::State::lists "$dir/lists";
Dir::State::status "/dev/null";
Dir::Cache "$dir/cache";
APT::Sandbox::User "root";
END
}

# dependencies DIR PACKAGE PATTERN: those that match the extended expression.
dependencies() {
  own_apt "$1" apt-cache depends "$2" | sed -En "s,^ *Depends: ($3)\$,\1,p"
}

# kernel_packages DIR: the kernel, and what compiles modules for it.
kernel_packages() {
  echo "linux-image-$KERNEL"
  dependencies "$1" "linux-image-$KERNEL" 'linux-(base|binary|modules)-.*'
  [ "$ZFS" != none ] || return 0
  echo "linux-headers-$KERNEL"
  dependencies "$1" "linux-headers-$KERNEL" 'linux-(headers|kbuild)-.*'
}

# zfs_packages DIR: the names of its libraries change with the version.
zfs_packages() {
  printf '%s\n' {zfs-dkms,zfsutils-linux}"$ZFS_FROM"
  dependencies "$1" "zfsutils-linux$ZFS_FROM" 'lib.*[0-9]linux' |
    sed "s,\$,$ZFS_FROM,"
}

# fetch DIR: into DIR/debs what tests/vm/packages lists, the kernel and
# OpenZFS; sets KERNEL, such as 6.1.0-57-amd64.
fetch() {
  local dir=$1 names=()
  configure_apt "$dir" && own_apt "$dir" apt-get update -q || return
  KERNEL=$(dependencies "$dir" "$IMAGE$LINUX_FROM" 'linux-image-[0-9].*')
  KERNEL=${KERNEL#linux-image-}
  if [ -z "$KERNEL" ]; then
    echo "apt finds no $IMAGE$LINUX_FROM for Debian $DEBIAN" >&2
    return 1
  fi
  mapfile -t names < <(listed "$HERE/packages" &&
    kernel_packages "$dir" && zfs_packages "$dir")
  (cd "$dir/debs" && own_apt "$dir" apt-get download -q "${names[@]}")
}

# unpack DIR PACKAGE-FILE...: with /bin, /sbin and /lib merged into /usr.
unpack() {
  local dir=$1 name
  shift
  for name in bin sbin lib; do
    mkdir -p "$dir/usr/$name"
    ln -s "usr/$name" "$dir/$name"
  done
  for name; do
    dpkg-deb --fsys-tarfile "$name" |
      tar -C "$dir" -x --keep-directory-symlink || return
  done
}

# bootstrap DIR TARGET [OPTION...]: installs the guests' release into the folder
# TARGET. Its mounts there are hidden from other processes, above all from rm.
bootstrap() {
  unshare --mount --propagation private mmdebstrap --mode=root --variant=apt \
    "${@:3}" "$SUITE" "$2" "$1/sources.list"
}

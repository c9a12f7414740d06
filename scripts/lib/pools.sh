# shellcheck shell=sh
# shellcheck disable=SC2034,SC2154  # shared with takeover.sh, which sources it
# The pools that keep their log on the volume. What fails with one of them is
# named, and keeps no other from being served.

served=     # the pools that are in use here
shared=true # unless that failed
mounted=    # the datasets that were mounted before an export, one a line

# lack TEXT: for the last line.
lack() {
  missing="${missing:+$missing; }$1"
}

# add_pools WORD: names as people type them, with commas or blanks between them;
# a dataset or its directory stands for its pool.
add_pools() {
  list=$(printf '%s' "$1" | LC_ALL=C sed 's/\xc2\xa0/ /g' | tr ',\n\t' '   ')
  set -f
  # shellcheck disable=SC2086  # a list
  set -- $list
  set +f
  [ $# -gt 0 ] || bad_usage "--pool takes the name of a pool"
  for word in "$@"; do
    word=${word#/}
    word=${word%%/*}
    is_name "$word" ||
      bad_usage "--pool takes the name of a pool, not \"$word\""
    case " $pools " in
      *" $word "*) ;;
      *) pools="$pools $word" ;;
    esac
  done
}

# one_line: what a command said.
one_line() {
  printf '%s' "$said" | tr '\n' ' '
}

# need_zfs: before anything is changed.
need_zfs() {
  [ -n "$pools" ] || return 0
  command -v zpool >/dev/null ||
    stop "$FAILED" "zpool is not installed here, and --pool asks for it"
  ask zpool list -H -o name || [ $? -ne "$HUNG" ] ||
    stop "$FAILED" "zpool does not answer on this machine, which can import" \
      "nothing as long as that is so: see its kernel's log. Nothing was changed"
}

# is_imported POOL: its health is in $health.
is_imported() {
  health=
  ask zpool list -H -o health "$1" || return
  health=$said
}

# is_gone POOL: zpool says that it is not imported; not that zpool cannot tell.
is_gone() {
  is_imported "$1" && return 1
  [ "$result" -eq 1 ]
}

all_imported() {
  for pool in $pools; do
    is_imported "$pool" || return 1
  done
}

# is_stuck: by its $health, a pool that serves nobody and cannot be exported.
is_stuck() {
  case $health in
    *SUSPENDED* | *FAULTED* | *UNAVAIL*) return 0 ;;
  esac
  return 1
}

# mount_rest POOL: what an import mounts or an export has unmounted, where it is
# not mounted.
mount_rest() {
  command -v zfs >/dev/null || return 0
  if ! ask zfs list -H -r -t filesystem -o \
    mounted,canmount,keystatus,zoned,receive_resume_token,mountpoint,name "$1"
  then
    lack "zfs does not say what of pool $1 is mounted"
    return
  fi
  list=$(printf '%s\n' "$said" | MOUNTED=$mounted awk -F '\t' '$1 == "no" {
    before = index(ENVIRON["MOUNTED"] "\n", "\n" $7 "\n")
    if ($3 != "unavailable" && $4 != "on" && $5 == "-" &&
      (before || ($2 == "on" && $6 ~ "^/")))
      print ($6 == "legacy" ? "fstab" : "zfs"), $7 }')
  [ -z "$list" ] || while read -r how dataset; do
    if [ "$how" = zfs ]; then
      try "mounting $dataset" zfs mount "$dataset"
    else
      try "mounting $dataset" mount --source "$dataset"
    fi || lack "$(one_line)"
  done <<END
$list
END
}

# import_pool POOL: never with -m, which would drop what is only in the log.
# What zpool ends with says little: where the pool is imported and a dataset
# could not be mounted, it is 1 up to OpenZFS 2.1, and 0 from 2.2 on.
import_pool() {
  # shellcheck disable=SC2046,SC2086  # lists of options
  try "importing pool $1" zpool import $force -o cachefile=none \
    $(printf -- '-d %s ' $search) "$1" && ended=0 || ended=$?
  complaint=$(one_line)
  [ "$ended" -ne "$HUNG" ] || complaint="zpool import has not ended"
  if ! $dry_run && ! is_imported "$1" && [ "$ended" -ne 0 ]; then
    say "do not import it with -m: that drops acknowledged writes that are" \
      "only in its log"
    lack "pool $1 is not imported: $complaint"
    return 1
  fi
  case $complaint in
    *"pool with that name"* | *"pool already exists"*)
      ended=0 # somebody else has imported it meanwhile
      ;;
  esac
  [ "$ended" -eq 0 ] ||
    lack "pool $1 is imported, but not as a whole: $complaint"
}

# can_export: the export of a pool whose disks do not answer would not end.
can_export() {
  for pool in $pools; do
    if is_imported "$pool" && is_stuck; then
      stop "$FAILED" "pool $pool is $health, and cannot be exported: see" \
        "zpool status $pool. Nothing was changed"
    fi
  done
}

# export_pool POOL: true only where it is imported no more. An export first
# unshares all datasets, then unmounts them, and undoes neither if it fails: the
# caller then runs serve_again.
export_pool() {
  ! is_gone "$1" || return 0
  if ! $dry_run && command -v zfs >/dev/null &&
    ask zfs list -H -r -t filesystem -o mounted,name "$1"; then
    mounted="$mounted
$(printf '%s\n' "$said" | sed -n 's/^yes\t//p')"
  fi
  try "exporting pool $1" zpool export "$1" || export_failed "$1"
}

# export_failed POOL: after a zpool export that failed, with its message in
# $refusal. True if the pool is exported all the same.
export_failed() {
  ended=$result
  refusal=$(one_line)
  ! is_gone "$1" || return 0
  [ "$ended" -eq "$HUNG" ] || return 1
  # Whoever takes the others back into use leaves this one alone.
  lack "pool $1 may be exported later: look at zpool list, and run this again"
  list=$pools
  pools=
  for pool in $list; do
    [ "$pool" = "$1" ] || pools="$pools $pool"
  done
  return 1
}

# import_pools [-f]: with -f where the other machine exported nothing, since it
# died.
import_pools() {
  force=${1:-}
  for pool in $pools; do
    ended=0
    if is_imported "$pool"; then
      say "pool $pool is imported already"
      complaint=perhaps
    else
      import_pool "$pool" || continue
    fi
    if is_stuck; then
      lack "pool $pool is $health: see zpool status $pool"
      continue
    fi
    served="$served $pool"
    # What was named is not named again.
    if ! $dry_run && [ "$ended" -eq 0 ] && [ -n "$complaint$mounted" ]; then
      mount_rest "$pool"
    fi
  done
}

share_pools() {
  [ -n "$served" ] && [ -n "$share" ] || return 0
  try "sharing: $share" sh -c "$share" && return
  shared=false
  lack "the pools are imported but not shared, or not as a whole: $(one_line)"
}

# serve_again [--import]: after a failed export, mount and share the pools that
# are still imported; with --import also those that were exported before it.
serve_again() {
  if [ "${1:-}" != --import ]; then
    list=$pools
    pools=
    for pool in $list; do
      ! is_imported "$pool" || pools="$pools $pool"
    done
  fi
  import_pools ""
  # The command of --share may only start a service, which still runs.
  if [ -n "$served" ] && [ -n "$share" ] && [ "$share" != "$ZFS_SHARE" ]; then
    try "sharing: $ZFS_SHARE" sh -c "$ZFS_SHARE" || lack "$(one_line)"
  fi
  share_pools
}

# finish: the end of what served the pools here.
finish() {
  if [ -z "$missing" ]; then
    say "done"
    exit 0
  elif [ -n "$served" ] && $shared; then
    stop "$PARTLY" "the pools are served, except for this: $missing"
  else
    stop "$FAILED" "run this again once this is mended: $missing"
  fi
}

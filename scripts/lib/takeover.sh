# shellcheck shell=sh
# shellcheck disable=SC2034  # what it sets is for those who source it
# What twinlog-failover, twinlog-move and twinlog-pools share: steps that are
# looked at before they are taken, said, logged, and only said with --dry-run. To
# be sourced; the caller sets ME (its name), HERE (where it is) and -eu.

# Exit statuses: those of the twinlog command, and one more.
FAILED=1
USAGE=2
REFUSED=3
UNREACHABLE=4
TIMED_OUT=5
PARTLY=6

PATIENCE=60 # seconds for an arbiter that does not answer
ZFS_SHARE='zfs share -a'

dry_run=false
volume=
control=
socket=
device=
twinlog=${TWINLOG_COMMAND:-twinlog}
search=/dev/disk/by-id
share=$ZFS_SHARE
timeout=30 # seconds in which a command of ZFS does nothing
pools=
missing= # what is not as it should be, of what was to be served

# shellcheck source=/dev/null
. "$HERE/lib/attempt.sh"
# shellcheck source=/dev/null
. "$HERE/lib/pools.sh"

# Whoever looks on may go away, or have a full disk: what was begun goes on.
trap '' PIPE HUP

# Does what is said go to the system's log by itself, as in a unit?
logged=false
if [ -n "${JOURNAL_STREAM:-}" ] &&
  [ "$(stat -L -c %d:%i "/proc/$$/fd/2")" = "$JOURNAL_STREAM" ]; then
  logged=true
fi

# say TEXT: to whoever looks on, and to the system's log.
say() {
  printf '%s: %s\n' "$ME" "$*" >&2 || true
  $logged || logger -t "$ME" -- "${volume:+$volume: }$*" 2>/dev/null || true
}

# stop STATUS TEXT
stop() {
  status=$1
  shift
  say "$*"
  exit "$status"
}

bad_usage() {
  printf '%s: %s; see --help\n' "$ME" "$1" >&2
  exit "$USAGE"
}

# value OPTION REST...: the value of an option.
value() {
  if [ $# -lt 2 ] || [ -z "$2" ]; then
    bad_usage "$1 takes a value"
  fi
  printf '%s' "$2"
}

# quote WORD: as a shell reads it.
quote() {
  printf "'%s'" "$(printf '%s' "$1" | sed "s/'/'\\\\''/g")"
}

# The words of the call.
words=
keep() {
  for word in "$@"; do
    words="$words $(quote "$word")"
  done
}

# leave_unit SCRIPT: under systemd, go on in a unit of our own. What is started
# here, above all the agent that stays with the device, would otherwise be ended
# with the unit that called; and that of a node may neither attach nor mount.
leave_unit() {
  run="systemd-run --quiet --collect --property=ExitType=cgroup"
  if [ -z "${TWINLOG_UNIT:-}" ] && [ -d /run/systemd/system ] &&
    $run true 2>/dev/null; then
    export TWINLOG_UNIT=own
    for name in PATH $(env | sed -n 's/^\(TWINLOG_[A-Z_]*\)=.*/\1/p'); do
      run="$run --setenv=$name"
    done
    eval "exec $run '$1' $words"
  fi
}

is_name() {
  case $1 in
    '' | -* | .* | *[!A-Za-z0-9._:-]*) return 1 ;;
  esac
}

# common_option OPTION REST...: takes an option that both scripts know, and
# sets TAKEN to the number of words it was; 0: unknown.
common_option() {
  TAKEN=2
  case $1 in
    --pool)
      word=$(value "$@")
      add_pools "$word"
      ;;
    --timeout)
      timeout=$(value "$@")
      case $timeout in
        0* | ???????* | *[!0-9]*)
          bad_usage "--timeout takes whole seconds, from 1 to 999999"
          ;;
      esac
      ;;
    --control) control=$(value "$@") ;;
    --socket) socket=$(value "$@") ;;
    --device) device=$(value "$@") ;;
    --search) search=$(value "$@") ;;
    --share)
      [ $# -ge 2 ] || bad_usage "--share takes a command, or an empty word"
      share=$2
      ;;
    --dry-run)
      dry_run=true
      TAKEN=1
      ;;
    -h | --help)
      usage
      exit 0
      ;;
    -*) TAKEN=0 ;;
    *)
      is_name "$1" || bad_usage "\"$1\" is not the name of a volume"
      [ -z "$volume" ] || bad_usage "there is one volume, not $volume and $1"
      volume=$1
      TAKEN=1
      ;;
  esac
}

# step TEXT COMMAND...: says TEXT and runs COMMAND; its status.
step() {
  if $dry_run; then
    say "would: $1"
    return 0
  fi
  say "$1"
  shift
  "$@" >/dev/null
}

# own_directory: where the files of these scripts are. A shell follows every
# link, so that it must be one in which no other user can make any.
own_directory() {
  own=${TMPDIR:-/run}
  case $(id -u):$(stat -L -c %u:%A "$own" 2>/dev/null) in
    0:0:d????-??-?) ;;
    0:?*) own=/run ;;
  esac
  printf '%s' "$own"
}

# one_at_a_time: for the volume, until this process ends. What another one does
# meanwhile need not be done again. What is started and may stay has to be
# without descriptor 9.
one_at_a_time() {
  lock=$(own_directory)/twinlog-$volume.lock
  # Who may read it could hold it.
  (umask 077 && true >>"$lock") 2>/dev/null || stop "$FAILED" "cannot open $lock"
  exec 9>>"$lock"
  flock -w "$PATIENCE" 9 || stop "$FAILED" "another twinlog-failover," \
    "twinlog-move or twinlog-pools of $volume is under way"
  output=$lock.output # of a command
  rm -f "$output"
  trap 'rm -f "$output"' EXIT
}

# on_node COMMAND OPTION...: a twinlog command, spoken to this node.
on_node() {
  verb=$1
  shift
  "$twinlog" ${control:+--control "$control"} "$verb" "$volume" "$@"
}

# node_is STATE: does the node say so now?
node_is() {
  on_node wait --for "$1" --timeout 0 >/dev/null 2>&1
}

check_node() {
  status=0
  reason=$(on_node status 2>&1 >/dev/null) || status=$?
  case $status in
    0) ;;
    "$UNREACHABLE") stop "$UNREACHABLE" "${reason#twinlog: }" ;;
    *) stop "$FAILED" "${reason#twinlog: }" ;;
  esac
}

# attach_device: a device that is attached already stays.
attach_device() {
  step "attaching the volume" on_node attach \
    ${device:+--device "$device"} ${socket:+--socket "$socket"} ||
    stop "$FAILED" "the volume could not be attached; see above. Nothing was" \
      "imported; run this again once that is mended"
}

spool_fills() {
  node_is peer:UpToDate && on_node status --json |
    grep -Eq '"peer-spool-state": "(waiting|filling)"'
}

# await_spool SECONDS: after a resync the peer has the volume in RAM only, until
# its spool is in sync. False if it still is not.
await_spool() {
  spool_fills || return 0
  step "waiting up to $1 s until the peer's spool is in sync" true
  ! $dry_run || return 0
  for _ in $(seq "$1"); do
    sleep 1
    spool_fills || return 0
  done
  return 1
}

# give_role [--force]: to the peer. False if this node keeps it, with an exit
# status in $status. A switchover that failed or timed out may still take effect:
# nobody serves until the arbiter or the peer has answered.
give_role() {
  step "giving the primary role away" on_node switchover "$@" && return
  status=$?
  [ "$status" -eq "$REFUSED" ] || status=$FAILED
  say "looking where the role is"
  for _ in $(seq "$PATIENCE"); do
    ! node_is peer:Primary || return 0
    state=$(on_node status --json) || state=
    case $state in
      *'"role": "Primary"'*'"suspended": false'*) return 1 ;;
    esac
    sleep 1
  done
  stop "$FAILED" "neither machine serves the volume: see twinlog status for" \
    "the reason, and run this again"
}

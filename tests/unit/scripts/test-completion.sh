#!/bin/bash
# The bash completion offers what the --help of each program and command says.
#
# usage: test-completion.sh COMPLETION TWINLOG
set -eu

# shellcheck source=/dev/null
. "$1"
PATH=$(dirname "$2"):$PATH:$(dirname "$1")/..
program=twinlog

# compopt works only while bash itself completes.
compopt() { :; }

# offers WANTED WORD...: the last WORD completes to WANTED.
offers() {
  local wanted=$1
  shift
  COMP_WORDS=("$program" "$@")
  COMP_CWORD=$#
  COMPREPLY=()
  _twinlog "$program" "${COMP_WORDS[COMP_CWORD]}" \
    "${COMP_WORDS[COMP_CWORD - 1]}" || true
  [ "${COMPREPLY[*]}" = "$wanted" ] && return
  echo "$program $*: offered \"${COMPREPLY[*]}\", not \"$wanted\"" >&2
  exit 1
}

TWINLOG_SYSROOT=$(mktemp -d)
trap 'rm -r "$TWINLOG_SYSROOT"' EXIT
mkdir -p "$TWINLOG_SYSROOT"/{etc,run}/twinlog
touch "$TWINLOG_SYSROOT"/{etc/twinlog/{example,one}.conf,run/twinlog/two.ctl}

offers 'move maintenance metrics' m
offers 'failover forget-pool forget-peer' help f
offers '' help move ''
offers 'status seed' arbiter s
offers 'follow leave prepare drain' pools ''
offers '--accept-loss' failover one --ac
offers '--quiet' check --q
offers '--pool' bench --po
offers '--rounds' arbiter test one --r
offers "$1" arbiter seed --config "$1"
for verb in status check move failover acknowledge-loss; do
  offers 'one two' "$verb" ''
done
offers 'one two' arbiter status ''
offers 'two' pools leave t
offers '--control --fenced --force --help --restored' promote --
offers '--help --seconds' size --
offers '--connections --content --control' bench --con
offers '--json' --js
offers 'Primary' wait --for Pri
offers 'Primary' --for Pri
diff <(_twinlog_words STATE) <(twinlog wait --for '?' --timeout 0 2>&1 |
  sed 's/.*expected //; s/, or.*/ peer:/')
offers 'WriteBack WriteThrough' wait --for W
offers 'off' write-through slog0 of
offers 'UpToDate' wait --for peer : Up
offers "$1" check "$1"
offers "$1" bench --content "$1"
offers "$1" status --control "$1"
offers '' status "$1"

mkdir -p "$TWINLOG_SYSROOT/var/lib/twinlog"
printf '      "name": "%s",\n' pond 'Pond 2.0' "\$(echo run)" \
  >"$TWINLOG_SYSROOT/var/lib/twinlog/one.pools"
for verb in status check move failover; do
  offers 'pond' "$verb" p
  offers 'Pond\ 2.0' "$verb" P
done
offers '' status r
offers '' bench p

program=twinlog-failover
offers 'pond' p
offers '--config --control' --con
offers "$1" --config "$1"

program=twinlog-arbiter-disk
offers 'init status add erase read cas' ''
offers 'add' --timeout 5 a
offers '--json' status --j
offers "$1" --config "$1"
offers "$1" init --config "$1"
_twinlog_words() { echo "$1"; }
offers 'VOLUME' init ''
offers 'VOLUME DEV' add ''

program=twinlog-arbiter-etcd
offers 'status read cas' ''
offers 'VOLUME' status ''

program=twinlog-arbiter-seed
offers 'VOLUME' --force ''

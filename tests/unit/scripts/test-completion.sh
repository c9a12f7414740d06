#!/bin/bash
# The bash completion offers what `twinlog --help` and the help of each command
# say.
#
# usage: test-completion.sh COMPLETION TWINLOG
set -eu

# shellcheck source=/dev/null
. "$1"
PATH=$(dirname "$2"):$PATH

# compopt works only while bash itself completes.
compopt() { :; }

# offers WANTED WORD...: the last WORD completes to WANTED.
offers() {
  local wanted=$1
  shift
  COMP_WORDS=(twinlog "$@")
  COMP_CWORD=$#
  COMPREPLY=()
  _twinlog twinlog "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD - 1]}" ||
    true
  [ "${COMPREPLY[*]}" = "$wanted" ] && return
  echo "twinlog $*: offered \"${COMPREPLY[*]}\", not \"$wanted\"" >&2
  exit 1
}

offers 'status switchover size' s
offers '--control --fenced --force --help --restored' promote --
offers '--help --seconds' size --
offers '--connections --content --control' bench --con
offers '--json' --js
offers 'Primary' wait --for Pri
offers 'Primary' --for Pri
offers 'UpToDate' wait --for peer : Up
offers "$1" check "$1"
offers "$1" bench --content "$1"
offers "$1" status --control "$1"
offers '' status "$1"

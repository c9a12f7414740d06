# shellcheck shell=bash
# Two nodes of one volume on this machine, each with its own control socket,
# state and RAM, and the arbiter that orders them. To be sourced after
# steps.sh; the caller sets ROOT (of the checkout), BUILD and VOLUME_SIZE.

VOLUME=slog0
SPOOL_LAG=1 # seconds that a crash of both nodes may cost
export TWINLOG_SCRATCH=1 # the nodes do not register in /run/twinlog
declare -A NODE_PID NODE_PORT

other_node() {
  if [ "$1" = a ]; then echo b; else echo a; fi
}

# node_socket NODE: where the node serves NBD itself; nbdkit has another one.
node_socket() {
  echo "$WORKDIR/$1.nbd"
}

# on_node NODE COMMAND...: the twinlog command, spoken to that node.
on_node() {
  local node=$1
  shift
  "$BUILD/client/twinlog" --control "$WORKDIR/$node.ctl" "$@"
}

# await NODE STATE [SECONDS]
await() {
  on_node "$1" wait "$VOLUME" --for "$2" --timeout "${3:-60}" \
    >>"$WORKDIR/wait.log" 2>&1 ||
    fail "node $1 did not become $2 in ${3:-60} s" "$WORKDIR/node-$1.log"
}

# make_primary NODE COMMAND [OPTION...]: create or promote. After a timeout
# (status 5) the node keeps trying.
make_primary() {
  local status=0
  on_node "$1" "$2" "$VOLUME" "${@:3}" >"$WORKDIR/$2.log" 2>&1 || status=$?
  [ "$status" -eq 0 ] || [ "$status" -eq 5 ] ||
    fail "twinlog $2 failed on node $1" "$WORKDIR/$2.log"
  await "$1" Primary
}

port_is_taken() {
  (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null
}

# Two ports that nothing listens on, below those the kernel hands out.
choose_ports() {
  local node port
  for node in a b; do
    port=$((20000 + RANDOM % 10000))
    while port_is_taken "$port" || [ "$port" = "${NODE_PORT[a]:-}" ]; do
      port=$((20000 + RANDOM % 10000))
    done
    NODE_PORT[$node]=$port
  done
}

may_lock_memory() {
  local effective
  effective=$(sed -n 's/^CapEff:[[:space:]]*//p' /proc/self/status)
  [ $((0x$effective >> 14 & 1)) -eq 1 ]
}

# start_node NODE: one nbdkit in the foreground of its own session. Its RAM is
# anonymous memory: nothing of it survives the process but what its spool has.
start_node() {
  local node=$1 other lock=on nbdkit=$WORKDIR/$1.sock
  other=$(other_node "$node")
  may_lock_memory || lock=off
  rm -f "$nbdkit"
  background "$WORKDIR/node-$node.log" \
    nbdkit --exit-with-parent -f --unix "$nbdkit" \
    "$BUILD/plugins/twinlog/nbdkit-twinlog-plugin.so" \
    "size=$VOLUME_SIZE" "name=$VOLUME" "node=$node" \
    "listen=127.0.0.1:${NODE_PORT[$node]}" \
    "peer=127.0.0.1:${NODE_PORT[$other]}" \
    "control=$WORKDIR/$node.ctl" "nbd=$(node_socket "$node")" \
    "state=$WORKDIR/$node.state" "lock=$lock" \
    "spool=$WORKDIR/$node.spool" "spool-lag=$SPOOL_LAG" \
    "arbiter=$ROOT/scripts/twinlog-arbiter-file $WORKDIR/arbiter"
  NODE_PID[$node]=$STARTED
  wait_until 30 node_is_up_or_gone "$node" || true
  node_is_up "$node" ||
    fail "node $node did not start" "$WORKDIR/node-$node.log"
}

node_is_up() {
  is_running "${NODE_PID[$1]}" && [ -S "$(node_socket "$1")" ] &&
    on_node "$1" status "$VOLUME" >/dev/null 2>&1
}

node_is_up_or_gone() {
  is_gone "${NODE_PID[$1]}" || node_is_up "$1"
}

# start_pair PRIMARY: both nodes, and the volume created on the first.
start_pair() {
  mkdir "$WORKDIR/arbiter"
  choose_ports
  start_node a
  start_node b
  await a Connected
  make_primary "$1" create
  await_pair "$1"
}

# await_pair PRIMARY: until both copies are complete, seen from both nodes.
await_pair() {
  await "$1" Primary
  await "$1" Connected
  await "$1" UpToDate
  await "$1" peer:UpToDate
  await "$(other_node "$1")" UpToDate
}

pair_is_gone() {
  is_gone "${NODE_PID[a]}" && is_gone "${NODE_PID[b]}"
}

# kill_pair: both at once, as when their power fails.
kill_pair() {
  kill -KILL "${NODE_PID[a]}" "${NODE_PID[b]}"
  wait_until 10 pair_is_gone || fail "a node survived SIGKILL"
}

# shows NODE KEY VALUE: its status does, VALUE as JSON has it.
shows() {
  on_node "$1" status "$VOLUME" --json 2>/dev/null | grep -q "\"$2\": *$3"
}

# await_spools: until both are in sync. A spool is filled after its node is.
await_spools() {
  await a Spooled
  await b Spooled
}

# After a crash of both: is there a node that status names, or that has gone on
# by itself? Leaves it in $NAMED.
one_is_named() {
  if shows a state '"reading"' || shows b state '"reading"'; then
    return 1
  fi
  for NAMED in a b; do
    if shows "$NAMED" role '"Primary"' ||
      shows "$NAMED" may-promote-restored true; then
      return 0
    fi
  done
  return 1
}

# promote_restored: the node with the later moment, which is $NAMED then.
promote_restored() {
  wait_until 60 one_is_named ||
    fail "status names no node to promote" "$WORKDIR/node-a.log"
  make_primary "$NAMED" promote --restored
}

# shellcheck shell=bash disable=SC2034  # LOG is for the caller
# Starts a machine of scripts/bench-mirrors, and provides its link and its pair.
# To be sourced by the first process.
set -eu -o pipefail
export PATH=/usr/bin
trap 'poweroff -f' EXIT
ADDRESS=(10.0.0.1 10.0.0.2)

await() {
  for _ in {1..600}; do
    "$@" >/dev/null 2>&1 && return
    usleep 50000
  done
  echo "gave up waiting for: $*"
  tail /tmp/*.log
  return 1
}

# Each direction leaves by its own device, and so has its own queue. DRBD and
# the NVMe target know no network namespaces, so both addresses are local, and a
# rule keeps their packets off loopback.
cable() {
  modprobe veth
  ip link add type veth
  for i in 0 1; do
    echo 1 >/proc/sys/net/ipv4/conf/veth$i/accept_local
    echo 1 >/proc/sys/net/ipv6/conf/veth$i/disable_ipv6
    ip address add "${ADDRESS[i]}/32" dev veth$i
    ip link set veth$i mtu 65535 up
    ip route add "${ADDRESS[1 - i]}" dev veth$i src "${ADDRESS[i]}" table 10
  done
  ip rule add pref 10 iif lo table 10
  ip rule add pref 20 table 255
  ip rule del pref 0
}

# shape MICROSECONDS KBIT: of each direction; 0 for no limit.
shape() {
  for i in 0 1; do
    tc qdisc del dev veth$i root 2>/dev/null || true
    [ "$2" = 0 ] ||
      tc qdisc add dev veth$i root netem delay "$1us" rate "$2kbit" limit 10000
  done
}

# node NAME SIDE [PARAMETER...], at the priority of twinlog@.service. Polling can
# only lose on a single CPU.
node() {
  local more
  mapfile -t more </bench/parameters
  [[ ${more[*]} = *busy-poll=* ]] || more+=(busy-poll=0)
  renice -n -20 -p $BASHPID
  exec nbdkit -f --unix "/run/$1.sock" twinlog "$SIZE" name=slog0 "node=$1" \
    "listen=${ADDRESS[$2]}:10810" "peer=${ADDRESS[1 - $2]}:10810" \
    "${more[@]}" "${@:3}" 2>"/tmp/$1.log"
}

# check_link [tls=off]: the link is as the tables say. Without these two CPU
# features, GnuTLS would use a far slower cipher than on any server.
check_link() {
  local status
  status=$(twinlog status slog0)
  if [ $# = 0 ]; then
    [[ $status = *cipher:AES* ]] &&
      grep -q '^flags.* pclmulqdq .* aes ' /proc/cpuinfo
  else
    [[ $status != *cipher:* ]]
  fi && return
  echo "the link or the CPU is not the one to measure: $status"
  grep ^flags /proc/cpuinfo
  return 1
}

# pair DRIVER SIZE [tls=off]: sets DEVICE, and LOG for zpool create.
pair() {
  local SIZE=$2
  if [ "$1" = nbd ]; then modprobe nbd nbds_max=1; else modprobe ublk_drv; fi
  mkdir -p /run/twinlog
  node a 0 "${@:3}" &
  node b 1 control=/run/b.ctl nbd=/run/b.nbd state=/tmp/b.state "${@:3}" &
  await twinlog wait slog0 --for Connected --timeout 0
  twinlog create slog0
  twinlog wait slog0 --for peer:UpToDate --timeout 60
  check_link "${@:3}"
  twinlog attach slog0 --driver "$1"
  DEVICE=/dev/disk/by-id/twinlog-slog0
  LOG=("$DEVICE")
}

zil_count() { awk "/^$1 / { print \$3 }" /proc/spl/kstat/zfs/zil; }

mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
mount -t tmpfs run /run
ip link set lo up
cable
modprobe -a configfs crc32c_generic crct10dif_generic crc64_rocksoft_generic
mount -t configfs configfs /sys/kernel/config
echo "LINUX $(uname -r)"

#!/bin/bash
# The quick start's last act: with spool-lag=0 a crash of both nodes takes no
# write and damages no file system; and it fails if a checker finds damage.
set -eu
if [ "$(id -u)" -ne 0 ]; then
  echo "skipped: needs root"
  exit 77
fi
dir=$(mktemp -d "${TMPDIR:-/tmp}/twinlog-double-crash.XXXXXX")
trap 'rm -rf "$dir"' EXIT

# expect STATUS PATTERN...: of a quick start, and of lines that it prints.
expect() {
  local pattern status=0
  PATH=$dir:$PATH "$TWINLOG_SOURCE/scripts/quickstart" --rounds 1 \
    --built "$TWINLOG_BUILD" >"$dir/out" 2>&1 || status=$?
  cat "$dir/out"
  if grep -q 'No file systems' "$dir/out"; then
    echo "skipped: needs FUSE and loop devices"
    exit 77
  fi
  if [ "$status" -ne "$1" ]; then
    echo "expected exit status $1, not $status"
    exit 1
  fi
  for pattern in "${@:2}"; do
    if ! grep -qE "$pattern" "$dir/out"; then
      echo "expected a line with: $pattern"
      exit 1
    fi
  done
}

expect 0 'spool-lag=0' 'find no damage' '^double crash: lost 0 of ' \
  '^acknowledged [0-9]+, lost 0, promoted in [0-9]+ ms$'

# The real checker, of a file system whose root has a wrong link count.
cat >"$dir/xfs_repair" <<END
#!/bin/sh
xfs_db -x -l "\$3" -c sb -c 'addr rootino' -c 'write core.nlinkv2 99' "\$4"
exec $(command -v xfs_repair) "\$@"
END
chmod +x "$dir/xfs_repair"
expect 1 'xfs_repair -n finds damage' 'nlinks from 99'

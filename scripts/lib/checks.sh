# shellcheck shell=bash
# The checks of scripts/run-tests that are not tests of a suite. To be sourced;
# the caller sets ROOT.

LAST_RELEASE=4e0041d2

# configure DIR [MESON OPTION...]: afterwards meson's list of tests is current.
# Only --reconfigure finds the libraries that were installed in the meantime.
configure() {
  local dir=$1
  shift
  [ ! -f "$dir/build.ninja" ] || set -- --reconfigure "$@"
  meson setup "$@" "$dir" "$ROOT"
}

# build DIR TARGETS [MESON OPTION...]: configures, then builds.
# shellcheck disable=SC2086  # TARGETS is a list
build() {
  configure "$1" "${@:3}" && ninja -C "$1" $2
}

# Files of the checkout, with or without git.
sources() {
  cd "$ROOT" &&
    { git ls-files -co --exclude-standard 2>/dev/null ||
      find . \( -path ./build -o -path ./.git \) -prune -o -type f -print; }
}

# digest_of_sources PATH: it leaves out the file or folder PATH.
digest_of_sources() {
  cd "$ROOT" || return
  sources | grep -vE "^(\./)?$1(/|$)" | sort |
    xargs -d '\n' sha256sum 2>/dev/null | sha256sum | cut -c 1-16
}

# current_commit PATH: with a + if any file but PATH has changed since.
current_commit() {
  local commit changes
  cd "$ROOT" || return
  commit=$(git rev-parse --short=8 HEAD 2>/dev/null) &&
    changes=$(git status --porcelain -- ":!$1")
  echo "${commit:-unknown}${changes:++}"
}

check_format() {
  cd "$ROOT" || return
  sources | grep '\.[ch]$' | xargs -d '\n' clang-format-22 --dry-run -Werror
}

check_shell() {
  local file list=()
  cd "$ROOT" || return
  while read -r file; do
    if [ -f "$file" ] && head -n 1 "$file" |
      grep -qE '^#!.*[/ ](ba|da)?sh( |$)|^# shellcheck shell='; then
      list+=("$file")
    fi
  done < <(sources)
  echo "${#list[@]} scripts"
  [ ${#list[@]} -gt 0 ] && shellcheck -x -P SCRIPTDIR "${list[@]}"
}

check_python() {
  cd "$ROOT" || return
  sources | xargs -d '\n' grep -lE '^#!.*python3|^(import|from) ' -- |
    grep -E '\.py$|/[^./]*$' | xargs -d '\n' /usr/bin/python3 -m flake8
}

# The page's types are in its comments, so tsc only checks them.  npm installs
# the tools below build/.
check_javascript() {
  local lint=$ROOT/tests/javascript tools=$ROOT/build/javascript
  if ! node -e 'process.exit(+(parseInt(process.versions.node) < 26))'; then
    echo 'the checks of the Cockpit page need Node.js 26, with npm'
    return 1
  fi
  if ! cmp -s "$lint/package-lock.json" "$tools/installed"; then
    mkdir -p "$tools" && cp "$lint"/package*.json "$tools" &&
      npm ci --prefix "$tools" --cache "$tools/cache" --ignore-scripts \
        --no-audit --no-fund &&
      cp "$tools"/{package-lock.json,installed} || return
  fi
  cd "$ROOT/client/cockpit" && cp "$lint/eslint.config.mjs" "$tools" &&
    "$tools/node_modules/.bin/eslint" -c "$tools/eslint.config.mjs" ./*.js &&
    "$tools/node_modules/.bin/tsc"
}

# The files whose content is not in the last release, under any name. Without
# the history, these are all files.
changed_sources() {
  local released files
  cd "$ROOT" || return
  files=$(sources | sed 's,^\./,,' | xargs -d '\n' ls -d -- 2>/dev/null)
  if released=$(git ls-tree -r --object-only "$LAST_RELEASE" 2>/dev/null); then
    paste <(git hash-object --stdin-paths <<<"$files") - <<<"$files" |
      grep -vFf <(echo "$released") | cut -f 2
  else
    echo "$files"
  fi
}

# changed_c_files BUILD: also one C file that includes each changed header. A
# change of the checks selects all files.
changed_c_files() {
  local changed
  changed=$(changed_sources)
  ! grep -qx .clang-tidy <<<"$changed" || changed=$(sources)
  {
    echo "$changed"
    ninja -C "$1" -t deps | awk 'NR == FNR { wanted[$0]; next }
      /^[^ ]/ { file = ""; next }
      { sub(/^ *\.\.\//, ""); while (sub(/[^\/.]+\/\.\.\//, "")) {} }
      file == "" { file = $0 }
      $0 in wanted { print file; delete wanted[$0] }' <(echo "$changed") -
  } | grep '\.c$' | sort -u
}

# c_files K N: every Nth, starting with the Kth.
c_files() {
  sources | grep '\.c$' | sed -n "$1~$2p"
}

# check_tidy BUILD STEPS COMMAND...: clang-tidy on the files that COMMAND lists.
# The analyzer leaves a function after so many STEPS.  Each process gets one
# file and one compile command: given more, the analyzer can mistake any
# call for va_start.
check_tidy() (
  less=("--extra-arg="{-Xclang,-analyzer-config,-Xclang,"max-nodes=$2"})
  cd "$ROOT" && work=$(mktemp -d "$1/clang-tidy.XXXXXX") || exit
  trap 'rm -rf "$work"' EXIT
  jq 'unique_by(.file)' "$1/compile_commands.json" \
    >"$work/compile_commands.json" && "${@:3}" >"$work/files" || exit
  echo "$(wc -l <"$work/files") files"
  # The analyzer ignores cleanup attributes, and would report each as a leak.
  while read -r file; do
    checks=
    ! grep -q 'AUTO_FREE\|AUTO (' "$file" || checks=-clang-analyzer-unix.Malloc
    printf '%s\n' "--checks=$checks" "$file"
  done <"$work/files" | xargs -r -d '\n' -n 2 -P "$(nproc)" clang-tidy-22 \
    -p "$work" --quiet "${less[@]}" 2>"$work/log" && exit
  grep -E 'error|rror while' "$work/log"
  exit 1
)

# What tests share is in tests/lib: no file imports a test.
check_imports() {
  cd "$ROOT" || return
  ! grep -rnE '^\s*(from|import) +(\w+\.)*test_|^\s*from .* import test_' tests
}

# uses USERS OTHERS: the lines in the files USERS that include one of the files
# OTHERS, or name a function or table that OTHERS define.  Both are lists.
# shellcheck disable=SC2086
uses() {
  awk 'FNR == 1 && FILENAME ~ /\.h$/ {
      print "#include [\"<](.*\\.\\./)?(client/)?" FILENAME
    }
    /^[a-z]+_[a-z_0-9]+ \(/ && last !~ /static/ { print "\\b" $1 " \\(" }
    /^const .*\] = / {
      sub(/\[.*/, ""); sub(/.*[ *]/, ""); print "\\b" $0 "\\b([^.]|$)"
    }
    { last = $0 }' $2 | LC_ALL=C grep -HnEf - $1
}

# Prints "FILE HEADER" for each include of one product file by another.  Any
# folder above FILE can be in its include path, as can the roots.
includes() {
  sources | sed 's,^\./,,' | grep -E '^(client|plugins|server)/.*\.[ch]$' |
    (cd "$ROOT" && awk '
    function found(folder,  path) {
      path = folder "/" word[2]
      while (sub(/\/\.\//, "/", path) || sub(/[^\/.]+\/\.\.\//, "", path)) {}
      if (path in files) print file, path
      return path in files
    }
    function search(folder) {
      while (sub(/\/[^\/]*$/, "", folder)) if (found(folder)) return
      if (!found("server/base") && !found("server/volume") &&
          !found("server/takeover") && !found("server")) found("client")
    }
    { files[$0] }
    END {
      for (file in files) {
        while ((getline <file) > 0)
          if (/^ *# *include/ && split($0, word, /["<>]/)) search(file)
        close(file)
      }
    }')
}

# Print the includes that go against the order of the folders in the layers'
# meson.build, or reach the node from elsewhere than the plugin.
wrong_way() {
  local order layer
  order=$(for layer in base volume takeover; do
    sed -n "s,^subdir('\(.*\)'),server/$layer/\1/,p" \
      "$ROOT/server/$layer/meson.build"
  done | xargs)
  includes | awk -v order="$order" '
    function rank(file,  i) {
      for (i = 1; i <= n && index(file, folder[i]) != 1; i++) {}
      return i
    }
    BEGIN { n = split(order, folder); node = rank("server/volume/node/") }
    rank($1) < rank($2) ||
        (rank($2) == node && rank($1) != node && $1 !~ /^plugins/) {
      print $1, "must not include", $2
    }'
}

# Only client includes client, no folders include each other in a circle, and no
# command uses the command table, its parser or its help, in client/main.
# The node's five folders count as one: they call each other under one lock, and
# struct tl_node embeds the state of each.
check_layout() {
  local all
  all=$(sources | sed -n 's,^\(\./\)\?client/\(.*\.[ch]\)$,\2,p')
  cd "$ROOT/client" || return
  ! {
    includes | sed -n '/^client/!s, client/, must not include&,p'
    wrong_way
    includes | sed -E "s,/[^/ ]*( |\$),\1,g; s,/node/[a-z]*,/node,g" |
      sort -u | tsort >/dev/null
    uses "$(grep -v ^main/ <<<"$all")" "$(grep ^main/ <<<"$all")"
    true
  } 2>&1 | grep .
}

check_manual() {
  local file count=0
  cd "$ROOT" || return
  while read -r file; do
    podchecker -warnings "$file" || return 1
    pod2man --errors=die "$file" >/dev/null || return 1
    count=$((count + 1))
  done < <(sources | grep '\.pod$')
  echo "$count pages"
  [ "$count" -gt 0 ]
}

# Each mutant still applies to the sources, as a long run needs it to.
check_mutants() {
  local file status=0
  cd "$ROOT" || return
  for file in tests/*/mutations/*.patch; do
    if ! patch -p1 --force --fuzz=0 --dry-run --silent -i "$file"; then
      echo "FAILED $file does not apply"
      status=1
    fi
  done
  return "$status"
}

# What would be left behind: loop devices, mounts, servers, machines, the
# holders of network namespaces, and directories.
left_overs() {
  local name
  losetup --noheadings --output NAME,BACK-FILE 2>/dev/null | sort
  grep -E 'twinlog|nbdfuse' /proc/self/mounts | sort
  # One by one, and of 15 characters at most: pgrep -x knows no longer names.
  for name in nbdkit nbdfuse qemu-system-x86; do
    pgrep -x "$name" -a || true
  done | sort
  pgrep -fx 'sleep infinity' -a | sort
  ls -d "${TMPDIR:-/tmp}"/twinlog* /dev/shm/twinlog* 2>/dev/null || true
  ip netns list 2>/dev/null | sort
  return 0
}

# nothing_left_behind FILE: compares with what left_overs said before.
nothing_left_behind() {
  diff "$1" <(left_overs)
}

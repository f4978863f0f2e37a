# shellcheck shell=bash
# Runs the named parts of a test run, in the foreground or in the background, and lists the failures at the end. Source it.

logs=$(mktemp -d)
failed=()
declare -A running=()

# Each background part has its own process group, which a terminal's signals do not reach.
stop_parts() {
  local pid
  for pid in "${running[@]}"; do
    # `timeout` leaves the group, and passes the signal on to its own.
    pkill -TERM -x -P "$pid" timeout
    kill -TERM -- "-$pid" 2>/dev/null
  done
  wait
  rm -rf "$logs"
}
trap stop_parts EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
trap 'exit 129' HUP

timed() { # name, command...
  local name=$1 begun=$SECONDS status=0
  shift
  "$@" || status=$?
  echo "time: $name: $((SECONDS - begun)) s"
  return "$status"
}

run() { # name, command...: shows the command's output as it comes, and returns its status
  timed "$@" 2>&1 | tee "$logs/$1"
  local status=${PIPESTATUS[0]}
  if [ "$status" -ne 0 ]; then failed+=("$1"); fi
  return "$status"
}

start() { # name, command...: runs it in the background until `await` or `finish`
  echo "== started in the background: $1"
  set -m
  # With a trap, the shell outlives a signal until its command has cleaned up.
  (trap 'exit 143' TERM && timed "$@") </dev/null >"$logs/$1" 2>&1 &
  set +m
  running[$1]=$!
}

await() { # name: shows the output of a background part when it has ended, and returns its status
  local status=0
  wait "${running[$1]}" || status=$?
  unset "running[$1]"
  echo "== $1"
  cat "$logs/$1"
  if [ "$status" -ne 0 ]; then failed+=("$1"); fi
  return "$status"
}

finish() { # waits for the background parts, and exits with 1 if any part has failed
  local name
  for name in "${!running[@]}"; do await "$name"; done
  for name in "${failed[@]}"; do
    printf '\n== FAILED: %s\n' "$name"
    python3 "$(dirname "${BASH_SOURCE[0]}")/failures.py" "$logs/$name"
  done
  exit $((${#failed[@]} > 0))
}

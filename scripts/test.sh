#!/usr/bin/env bash
# Runs every test: the Swift suites, then the suite that drives real processes with the real pulsar-client. Both run even
# if the first fails; what failed is then said again at the very end, by name.
set -uo pipefail
cd "$(dirname "$0")/.."

logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT
failed=()
outcome=0

run() { # name, command...: shows the command's output, and remembers whether it failed
  local name=$1
  shift
  "$@" 2>&1 | tee "$logs/$name"
  local status=${PIPESTATUS[0]}
  if [ "$status" -ne 0 ]; then
    failed+=("$name")
    outcome=1
  fi
  return "$status"
}

finish() {
  if [ "$outcome" -ne 0 ]; then
    for name in "${failed[@]}"; do
      echo
      echo "== FAILED: $name"
      python3 scripts/failures.py "$logs/$name"
    done
  fi
  exit "$outcome"
}

if [ -z "${1:-}" ]; then
  run "swift build" swift build --build-tests || finish
  run "swift test" swift test --skip-build
  run "topic simulation" Tools/simulate/simulate.py --seeds "${MERIDIAN_SEEDS:-200}"
elif [ "$1" = --interop-only ]; then
  run "swift build" swift build --product meridian || finish
fi

venv=.build/interop-venv
run "installing pytest" scripts/venv.sh || finish
if [ "${1:-}" = --release-only ]; then
  export MERIDIAN_BIN=$PWD/.build/release/meridian PYTHONPATH=$PWD/Benchmarks:$PWD/Tests/Interop
  run "release tests" "$venv/bin/pytest" Tests/Release
  # The optimizer has broken these paths while the debug build worked.
  run "release refill tests" "$venv/bin/pytest" Tests/Interop/test_refill.py
  finish
fi
if [ -z "${MERIDIAN_BIN:-}" ]; then run "stamping the commit" Tools/package/stamp.sh .build/debug/meridian; fi
export MERIDIAN_BIN="${MERIDIAN_BIN:-$PWD/.build/debug/meridian}"
# These tests mostly wait, so the release binary can be compiled in their idle time. `make build` reports any error later.
if [ -n "${MERIDIAN_PREBUILD_RELEASE:-}" ]; then chrt --idle 0 scripts/build.sh >/dev/null 2>&1 & fi
run "interop tests" "$venv/bin/pytest" Tests/Interop
wait
finish

#!/usr/bin/env bash
# Runs every test: real processes of the release build with the real pulsar-client, then the Swift suites and the mesh
# simulation. Later parts run even if one fails; the failed tests are listed again at the end.
set -uo pipefail
cd "$(dirname "$0")/.."

logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT
failed=()
outcome=0

run() { # name, command...: shows the command's output, and remembers whether it failed
  local name=$1 start=$SECONDS
  shift
  "$@" 2>&1 | tee "$logs/$name"
  local status=${PIPESTATUS[0]}
  echo "time: $name: $((SECONDS - start)) s"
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

pytest=.build/interop-venv/bin/pytest
run "installing pytest" scripts/venv.sh || finish

interop() { # configuration
  local workers=$((2 * $(nproc)))
  MERIDIAN_BIN=${MERIDIAN_BIN:-$PWD/.build/$1/meridian} \
    run "interop tests" "$pytest" -n "${MERIDIAN_TEST_WORKERS:-$((workers < 8 ? workers : 8))}" Tests/Interop
}

case "${1:-}" in
  --release-only)
    export MERIDIAN_BIN=$PWD/.build/release/meridian PYTHONPATH=$PWD/Benchmarks:$PWD/Tests/Interop
    run "release tests" "$pytest" Tests/Release
    ;;
  --interop-only)
    if [ -z "${MERIDIAN_BIN:-}" ]; then
      run "debug build" swift build --product meridian || finish
      run "stamping the commit" Tools/package/stamp.sh .build/debug/meridian
    fi
    interop debug
    ;;
  "")
    debug=(swift build --build-tests)
    if [ -n "${CI:-}" ]; then debug+=(-debug-info-format none); fi
    run "release build" scripts/build.sh || finish
    # These tests mostly wait, so the rest is compiled in their idle time. Errors appear when the builds are repeated.
    { chrt --idle 0 scripts/build.sh Simulator && chrt --idle 0 "${debug[@]}"; } >/dev/null 2>&1 &
    interop release
    start=$SECONDS
    wait
    echo "time: rest of the background builds: $((SECONDS - start)) s"
    run "debug build" "${debug[@]}" || finish
    run "swift test" swift test --skip-build
    run "simulator build" scripts/build.sh Simulator || finish
    seeds=${MERIDIAN_SEEDS:-500}
    run "release simulation" Tools/simulate/simulate.py --binary .build/release/Simulator --seeds "$seeds"
    # Only a debug build checks `assert`, overlapping accesses on the data path and leaked promises.
    run "debug simulation" Tools/simulate/simulate.py --seeds $(((seeds + 9) / 10))
    ;;
  *)
    echo "test.sh: invalid option \"$1\": expected --interop-only or --release-only" >&2
    exit 2
    ;;
esac
finish

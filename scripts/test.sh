#!/usr/bin/env bash
# Runs every test: real processes of the release build with the real pulsar-client, then the Swift suites and the mesh
# simulation. Later parts run even if one fails; the failed tests are listed again at the end.
#
# MERIDIAN_TEST_ALL=1 adds the tests of `make test-release` and `make test-compose`.
set -uo pipefail
cd "$(dirname "$0")/.."

# shellcheck source=scripts/parts.sh
. scripts/parts.sh

pytest=.build/interop-venv/bin/pytest
release=$PWD/.build/release/meridian
run "installing pytest" scripts/venv.sh || finish

interop() { # configuration
  local workers=$((2 * $(nproc)))
  MERIDIAN_BIN=${MERIDIAN_BIN:-$PWD/.build/$1/meridian} \
    run "interop tests" "$pytest" -n "${MERIDIAN_TEST_WORKERS:-$((workers < 8 ? workers : 8))}" --durations=10 \
      -o tmp_path_retention_policy=failed Tests/Interop
}

release_tests() {
  MERIDIAN_BIN=$release PYTHONPATH=$PWD/Benchmarks:$PWD/Tests/Interop run "release tests" "$pytest" Tests/Release
}

builds() { chrt --idle 0 scripts/build.sh Simulator && chrt --idle 0 scripts/build.sh --tests; }

simulations() {
  local seeds=${MERIDIAN_SEEDS:-500} status=0 simulate=(chrt --idle 0 Tools/simulate/simulate.py)
  "${simulate[@]}" --binary .build/release/Simulator --seeds "$seeds" --kept || status=$?
  # Only a debug build checks `assert`, overlapping accesses on the data path and leaked promises.
  "${simulate[@]}" --seeds $(((seeds + 9) / 10)) || status=$?
  return "$status"
}

# Says so and succeeds where Docker cannot be started. The image holds the binary that was just tested.
compose() {
  local status=0
  MERIDIAN_BIN=$release timeout --kill-after=60 35m scripts/test-compose.sh || status=$?
  if [ "$status" -eq 124 ]; then echo "error: the compose test was not done within 35 minutes"; fi
  return "$status"
}

case "${1:-}" in
  --release-only) release_tests ;;
  --interop-only)
    if [ -z "${MERIDIAN_BIN:-}" ]; then
      run "debug build" swift build --product meridian || finish
      run "stamping the commit" Tools/package/stamp.sh .build/debug/meridian
    fi
    interop debug
    ;;
  "")
    if [ -n "${MERIDIAN_TEST_ALL:-}" ]; then scripts/setup.sh valgrind || exit; fi
    run "release build" scripts/build.sh || finish
    # Tests with real processes mostly wait. Builds and seeds have no deadlines, so they get the idle time.
    start "simulator and debug builds" builds
    interop release
    if [ -n "${MERIDIAN_TEST_ALL:-}" ]; then
      # These three use the ports of the shipped topologies, so they take turns.
      run "packaging" Tools/package/package.sh && release_tests
      start "compose test" compose
    fi
    if await "simulator and debug builds"; then
      start "simulations" simulations
      run "swift test" swift test --skip-build
    fi
    ;;
  *)
    echo "test.sh: invalid option \"$1\": expected --interop-only or --release-only" >&2
    exit 2
    ;;
esac
finish

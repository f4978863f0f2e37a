#!/usr/bin/env bash
# Runs interoperability tests against servers that are built with ThreadSanitizer: scripts/test-tsan.sh [PYTEST ARGUMENTS].
# Real processes are used because most Swift tests run in virtual time on one thread. Fails if a test fails or a race is reported.
set -euo pipefail
cd "$(dirname "$0")/.."

# None of these needs Java, and none may be skipped.
selection=(
  # Planned and forced failovers
  test_failover_drills.py::test_planned_failover_and_failback
  test_failover_drills.py::test_the_active_region_is_killed_without_a_quorum
  # Elections with a witness
  test_auto_failover_drills.py::test_the_active_region_is_killed
  test_auto_failover_command.py::test_manual_failovers_go_through_the_voters
  test_witness.py::test_a_local_mesh_fails_over_and_another_start_does_not_move_it_back
  # Transactions
  test_transactions_frames.py
  test_transactions_failover.py::test_running_transactions_yield_each_input_once_through_failovers
  test_transactions_failover.py::test_a_forced_failover_without_a_quorum_voids_a_torn_transaction
  test_transactions_failover.py::test_a_cut_link_blocks_no_consumer_while_all_regions_are_active
  # Unloading, also of bundles and coordinators between brokers
  test_unloading.py
  # Last, because their shared servers use CPU until the run ends
  sanitizer_checks.py test_{client,replication}.py
)

fail() {
  echo "test-tsan: $1" >&2
  exit 1
}

swift build --product meridian --sanitize=thread --scratch-path .build/tsan --disable-index-store -debug-info-format none
clang -O2 -Wall -shared -fPIC -o .build/tsan/continuations.so scripts/tsan-continuations.c
scripts/venv.sh

reports=$PWD/.build/tsan/reports
results=.build/tsan/results.xml
rm -rf "$reports" "$results"
mkdir -p "$reports"
export MERIDIAN_BIN=$PWD/.build/tsan/debug/meridian
export LD_PRELOAD=$PWD/.build/tsan/continuations.so
# Round-robin over few loops often puts a connection and its topic on the same one, which hides their races.
export PULSAR_PREFIX_numIOThreads=3
# Each process writes a report to its own file at once, so SIGKILL does not lose it. A race is reported only while the earlier
# access is still in its thread's history.
TSAN_OPTIONS="history_size=2 ${TSAN_OPTIONS:-} exitcode=0 log_path='$reports/race'"
export TSAN_OPTIONS="$TSAN_OPTIONS symbolize=0 stack_trace_format='    #%n %m %o'"

# With exitcode=0, a sanitizer that fails to start also exits with 0.
started=$(TSAN_OPTIONS="$TSAN_OPTIONS verbosity=1" "$MERIDIAN_BIN" --version 2>&1) || true
grep -rq 'Running under ThreadSanitizer' "$reports" ||
  fail "failed to start $MERIDIAN_BIN under ThreadSanitizer: $started $(cat "$reports"/* 2>/dev/null)"
rm "$reports"/*

is_default=false
if [ $# -eq 0 ]; then
  is_default=true
  set -- "${selection[@]/#/Tests/Interop/}"
fi
status=0
.build/interop-venv/bin/pytest --junitxml="$results" "$@" || status=$?

unset LD_PRELOAD
scripts/tsan_reports.py "$reports" scripts/tsan-suppressions.txt
[ "$status" -eq 0 ] || exit "$status"

count() { grep -o "<testsuite [^>]*" "$results" | sed -E "s/.* $1=\"([0-9]+)\".*/\1/"; }
tests=$(count tests) skipped=$(count skipped)
if [ "$skipped" -eq "$tests" ] || { $is_default && [ "$skipped" -gt 0 ]; }; then
  fail "$skipped of $tests tests were skipped; the reasons are in $results"
fi
echo "test-tsan: $((tests - skipped)) tests passed"

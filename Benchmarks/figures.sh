#!/usr/bin/env bash
# Measures what docs/performance.md states, in about six minutes: Benchmarks/figures.sh [DIRECTORY ON THE DISK TO MEASURE].
# Two regions and a standalone region run one after the other on their usual ports. Nothing else should run meanwhile.
set -euo pipefail
cd "$(dirname "$0")/.."
meridian=$(realpath "${MERIDIAN:-.build/release/meridian}")
topology=$(realpath topologies/two-region.yaml)
work=$(mktemp -d "$(realpath "${1:-.}")/figures-XXXXXX")
memory=$(mktemp -d -p /dev/shm)
region=
finish() {
  "$meridian" mesh down --data "$work/mesh" >/dev/null 2>&1 || true
  if [ -n "$region" ]; then kill "$region" 2>/dev/null || true; fi
  wait
  rm -rf "$work" "$memory"
}
trap finish EXIT
cd "$work"

measure() { # title, command...
  echo
  echo "== $1"
  shift
  echo "meridian $*"
  "$meridian" "$@"
}

bulk=(--size 1K --batch-max-bytes 128K --max-pending 10000)

"$meridian" mesh up "$topology" --data mesh --detach >/dev/null
measure "1,000 messages a second to the other region, 75 ms round trip" \
  perf replicate demo/orders/r0 --from us --to eu --rate 1000 --no-batching --duration 15s --data mesh
measure "Bulk to the other region, 75 ms round trip" \
  perf replicate demo/orders/r1 --from us --to eu "${bulk[@]}" --data mesh --no-limits
"$meridian" mesh wan us eu --rtt 0ms --data mesh >/dev/null
measure "Bulk to the other region, no round trip" \
  perf replicate demo/orders/r2 --from us --to eu "${bulk[@]}" --data mesh --no-limits
"$meridian" mesh down --data mesh >/dev/null

start() {
  "$meridian" standalone --bind-address 127.0.0.1 --log-level warning "$@" >standalone.log 2>&1 &
  region=$!
  until "$meridian" health >/dev/null 2>&1; do
    kill -0 "$region" || { cat standalone.log >&2; exit 1; }
    sleep 0.2
  done
}

stop() {
  kill "$region"
  wait "$region" || true
  region=
}

usage() {
  echo "$1: $(awk '/VmRSS/ { print $2 }' "/proc/$region/status") KiB resident," \
    "$(awk '{ print 10 * ($14 + $15) }' "/proc/$region/stat") ms of CPU so far"
}

printf '%s=1\n' numberOfBookies managedLedgerDefault{EnsembleSize,WriteQuorum,AckQuorum} >one-copy.conf
start --data "$memory/idle" --config one-copy.conf
printf '\n== 10,000 idle topics\n'
usage "none"
curl -fsS -X PUT "http://127.0.0.1:8080/admin/v2/persistent/public/default/t[1-10000]/subscription/s" >/dev/null
sleep 3
usage "all"
sleep 10
usage "ten seconds later"
stop

start --data "$memory/load" --config one-copy.conf
short=(--pid "$region" --no-limits --warmup 500ms)
for topic in single batched; do "$meridian" topics create-subscription "$topic" -s perf >/dev/null; done
measure "In memory: message by message" perf produce single --size 100 --no-batching --max-pending 10000 --duration 8s "${short[@]}"
measure "In memory: their backlog" perf consume single --queue-size 10000 --duration 2s "${short[@]}"
measure "In memory: in batches" perf produce batched "${bulk[@]}" --duration 4s "${short[@]}"
measure "In memory: their backlog" perf consume batched --queue-size 10000 --duration 1s "${short[@]}"
stop
rm -rf "${memory:?}"/*

start --data standalone
measure "Publishing in batches" perf produce a "${bulk[@]}" --pid "$region"
measure "Publishing message by message" perf produce b --size 100 --no-batching --producers 8 --pid "$region" --no-limits
stop

measure "One bookie" perf bookie --directory "$work"
measure "Three bookies, one of them bad" perf ledger --directory "$work"
for size in 4K 128K 1M; do
  measure "Ways to write and sync $size" perf journal --size "$size" --count 600 --directory "$work"
done

#!/usr/bin/env bash
# Measures regions and bookies for docs/performance.md, in about five minutes: Benchmarks/figures.sh [DIRECTORY ON THE DISK TO MEASURE].
# Two regions and a standalone region run one after the other on their usual ports. Nothing else should run meanwhile.
set -euo pipefail
cd "$(dirname "$0")/.."
meridian=$(realpath "${MERIDIAN:-.build/release/meridian}")
topology=$(realpath topologies/two-region.yaml)
work=$(mktemp -d "$(realpath "${1:-.}")/figures-XXXXXX")
region=
finish() {
  "$meridian" mesh down --data "$work/mesh" >/dev/null 2>&1 || true
  if [ -n "$region" ]; then kill "$region" 2>/dev/null || true; fi
  wait
  rm -rf "$work"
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
measure "80,000 messages a second in batches to the other region, 75 ms round trip" \
  perf replicate demo/orders/steady --from us --to eu --rate 80000 "${bulk[@]}" --data mesh --no-limits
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

start --data standalone
measure "Publishing in batches" perf produce a "${bulk[@]}" --pid "$region"
measure "Publishing message by message" perf produce b --size 100 --no-batching --producers 8 --pid "$region" --no-limits
stop

measure "One bookie" perf bookie --directory "$work"
measure "Three bookies, one of them bad" perf ledger --directory "$work"
for size in 4K 128K 1M; do
  measure "Ways to write and sync $size" perf journal --size "$size" --count 600 --directory "$work"
done

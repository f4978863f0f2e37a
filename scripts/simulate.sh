#!/usr/bin/env bash
# Runs the simulations in an optimized build that keeps assertions, exclusivity checks and the promise leak detector.
#
#   simulate.sh --seeds COUNT    storage, ledgers and meshes
#   simulate.sh --replay SEED    the log of one mesh
set -euo pipefail
cd "$(dirname "$0")/.."

export MERIDIAN_SIMULATING=1
options=(-c release --scratch-path .build/simulation)
swift build "${options[@]}" --build-tests -Xswiftc -enable-testing -Xswiftc -gline-tables-only \
  -Xswiftc -assert-config -Xswiftc Debug -Xswiftc -DDEBUG
if [ "$1" = --seeds ]; then
  MERIDIAN_SEEDS=$2 swift test "${options[@]}" --skip-build --filter 'SimulationTests.*/(storage|region)'
fi
Tools/simulate/simulate.py --binary .build/simulation/release/Simulator "$@"

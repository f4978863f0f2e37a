#!/usr/bin/env bash
# Runs the simulations on the object files of `make build` and `make test`.
#
#   simulate.sh --seeds COUNT        storage, ledgers and meshes, from MERIDIAN_SEED on
#   simulate.sh --minutes MINUTES    new random seeds of every simulation
#   simulate.sh --replay SEED        the log of one mesh
set -euo pipefail
cd "$(dirname "$0")/.."

if [ "$1" = --minutes ] && ! [[ $# -eq 2 && $2 =~ ^[0-9]*\.?[0-9]+$ && $2 =~ [1-9] ]]; then
  echo "simulate: invalid MINUTES \"${*:2}\": expected a number above 0, such as 10 or 0.5" >&2
  exit 2
fi

scripts/build.sh Simulator
if [ "$1" != --replay ]; then scripts/build.sh --tests; fi
if [ "$1" = --minutes ]; then exec Tools/simulate/explore.py "$@"; fi
if [ "$1" = --seeds ]; then
  MERIDIAN_SEEDS=$2 swift test --skip-build --filter 'SimulationTests.*/(storage|region)'
fi
Tools/simulate/simulate.py --binary .build/release/Simulator "$@"

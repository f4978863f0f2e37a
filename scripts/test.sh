#!/usr/bin/env bash
# Installs pytest and pulsar-client, and runs a tier of tests (see tiers.py, or --help).
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/venv.sh
exec python3 scripts/tiers.py "$@"

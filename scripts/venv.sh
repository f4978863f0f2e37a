#!/usr/bin/env bash
# Makes .build/interop-venv, with pytest and the real pulsar-client, unless it is there.
set -euo pipefail
cd "$(dirname "$0")/.."

venv=.build/interop-venv
if [ -x "$venv/bin/pytest" ]; then exit 0; fi
if ! python3 -m venv "$venv" 2>/dev/null; then
  scripts/setup.sh python3-venv
  python3 -m venv "$venv"
fi
"$venv/bin/pip" install --quiet --disable-pip-version-check -r Tests/Interop/requirements.txt

#!/usr/bin/env bash
# Makes .build/interop-venv, with pytest and the real pulsar-client, unless it already has the current requirements.
set -euo pipefail
cd "$(dirname "$0")/.."

venv=.build/interop-venv
requirements=Tests/Interop/requirements.txt
if [ -x "$venv/bin/pytest" ] && cmp -s "$requirements" "$venv/requirements.txt"; then exit 0; fi
if [ ! -x "$venv/bin/pip" ] && ! python3 -m venv "$venv" 2>/dev/null; then
  scripts/setup.sh python3-venv
  python3 -m venv "$venv"
fi
"$venv/bin/pip" install --quiet --disable-pip-version-check -r "$requirements"
cp "$requirements" "$venv/requirements.txt"

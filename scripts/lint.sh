#!/usr/bin/env bash
# Checks the format of Swift and Python, the types of Python outside Tests, and that all code runs on Meridian's event loops.
set -euo pipefail
cd "$(dirname "$0")/.."

swift format lint --strict --parallel --recursive Package.swift Sources Tests

# What leaves the event loops cannot be simulated: `pause(for:)` and `Task(on:)` stay on them.
if grep -rnE --include='*.swift' 'Task\.sleep|Task\.detached|\bTask(<[^>]*>)?( *\(priority:[^)]*\))? *\{' Sources |
  grep -v -- '-> Task<'; then
  echo "lint: these lines leave the event loops; use pause(for:) and Task(on:) of EventLoops." >&2
  exit 1
fi

# Clocks and chance of the system make a simulation unrepeatable.
simulated=(Sources/{Catalog,Access,Ownership,Ledgers,TopicLog,Compaction,Offload,Schemas,Subscriptions,Election,Failover,Topics,Broker,GeoReplication,PulsarClient,MeshOperations,Proxy})
if grep -rnE --include='*.swift' 'clock_gettime|ContinuousClock|SystemRandom|\.random\(in:|\.shuffled\(\)|UUID\(\)' "${simulated[@]}" |
  grep -v 'using:'; then
  echo "lint: these lines cannot be simulated; use NIODeadline, WallClock and Chance of EventLoops." >&2
  exit 1
fi

# Swift 6.3 releases a large part of what `_read` has yielded after the place that held it is freed. Generic code yields in place.
if grep -rnw --include='*.swift' --exclude={Boxed,Deque}.swift '_read' Sources; then
  echo "lint: the compiler can make a use after free of these lines; write 'get'." >&2
  exit 1
fi

# EmbedAssets is a build plugin, which is not linked.
if grep -rnE --include='*.swift' --exclude-dir=EmbedAssets '^[^/"]*\bimport +(\w+ +)?Foundation(Internationalization|Networking|XML)?\b' Sources; then
  echo "lint: these imports add 50 MB to the binary, mostly ICU; import FoundationEssentials." >&2
  exit 1
fi

scripts/awaited_tuples.py Sources Tests/Simulation

if grep -rn --include='*.swift' --exclude=Output.swift 'Swift\.print' Sources/{ClientCommands,meridian}; then
  echo "lint: these lines print text without escaping it; use Output.line." >&2
  exit 1
fi

find Sources -name '*.swift' -exec awk '
  /^ *(defer \{ )?(_ = )?try\? / && before !~ /^ *(\/\/|try\? )/ {
    print FILENAME ":" FNR ": handle the error, or say in the line above why it may be ignored"; failed = 1
  }
  { before = $0 }
  END { exit failed }' {} + >&2

if grep -rn --include='*.swift' '@Suite' Tests | grep -vE 'oneCore|mostlyWaiting|allCores|\($'; then
  echo "lint: these suites do not wait for a core; add .oneCore, .mostlyWaiting or .allCores." >&2
  exit 1
fi

scripts/module_imports.py
Tools/simulate/mutants.py --check

venv=.build/lint-venv
if [ ! -x "$venv/bin/ruff" ] || [ ! -x "$venv/bin/mypy" ]; then
  if ! python3 -m venv "$venv" 2>/dev/null; then scripts/setup.sh python3-venv && python3 -m venv "$venv"; fi
  "$venv/bin/pip" install --quiet --disable-pip-version-check 'ruff==0.14.*' 'mypy==2.5.*'
fi
python=(scripts Tests Tools Benchmarks)
"$venv/bin/ruff" check --quiet "${python[@]}"
"$venv/bin/ruff" format --quiet --check "${python[@]}"

# Every Python file outside Tests is type-checked, except these, which are older than the check. Do not add to the list.
untyped=(
  Benchmarks/{awake,cluster,counts,scorecard}.py scripts/{compose_client,failures}.py Tools/fuzz/fuzz.py
  Tools/protogen/{schema,swift}.py Tools/simulate/{mistakes,mutants,simulate}.py
)
mapfile -t typed < <(
  find Benchmarks Tools docker scripts topologies -name '*.py' | grep -vxFf <(printf '%s\n' "${untyped[@]}")
)
"$venv/bin/mypy" --strict --ignore-missing-imports --follow-imports=silent --cache-dir=.build/mypy "${typed[@]}"

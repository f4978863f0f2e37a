#!/usr/bin/env bash
# Tests the Helm chart. Further arguments are passed to pytest.
#
#   test-kubernetes.sh chart   lints and renders it
#   test-kubernetes.sh node    runs MERIDIAN_BIN on a new node, which is stopped afterwards
#   test-kubernetes.sh keep    uses the node of `Tests/Kubernetes/node.sh up`, which stays for debugging
#   test-kubernetes.sh drills  runs each file of drills, or those in TESTS, on a new node
set -euo pipefail
if [ -n "${MERIDIAN_BIN:-}" ]; then MERIDIAN_BIN=$(realpath -m "$MERIDIAN_BIN"); fi
cd "$(dirname "$0")/.."
tests=Tests/Kubernetes
KUBERNETES_DIR=$(realpath -m "${KUBERNETES_DIR:-.build/kubernetes}")
export KUBERNETES_DIR PYTHONPATH=$PWD/Tests/Interop

files=${TESTS:-$tests/test_node.py}
if [ "${1:-}" = drills ]; then files=${TESTS:-$tests/test_*_drills.py}; fi

case ${1:-} in
  chart)
    $tests/programs.sh helm
    command=(env "PATH=$PATH:$KUBERNETES_DIR/env/bin") options=(-q) files=$tests/test_chart.py
    ;;
  node | drills)
    $tests/programs.sh node
    command=("$tests/node.sh" run)
    ;;&
  keep) command=("$tests/node.sh" exec) ;;&
  node | keep | drills) options=(--exitfirst --capture no --verbose --tb short --durations 0) ;;
  *)
    echo "test-kubernetes.sh: invalid argument \"${1:-}\": expected chart, node, keep or drills" >&2
    exit 64
    ;;
esac
if [ -z "${PYTEST:-}" ]; then scripts/venv.sh; fi
for file in $files; do
  # The repairs also show that the chart works without IPv4.
  case $file in *repair*) ipv6=1 ;; *) ipv6=0 ;; esac
  NODE_IPV6=${NODE_IPV6:-$ipv6} "${command[@]}" "${PYTEST:-.build/interop-venv/bin/pytest}" "${options[@]}" "$file" "${@:2}"
done

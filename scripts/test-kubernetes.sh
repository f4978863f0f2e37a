#!/usr/bin/env bash
# Tests the Helm chart. Further arguments are passed to pytest.
#
#   test-kubernetes.sh chart   lints and renders it
#   test-kubernetes.sh node    runs MERIDIAN_BIN on a new node, which is stopped afterwards
#   test-kubernetes.sh keep    uses the node of `Tests/Kubernetes/node.sh up`, which stays for debugging
set -euo pipefail
if [ -n "${MERIDIAN_BIN:-}" ]; then MERIDIAN_BIN=$(realpath -m "$MERIDIAN_BIN"); fi
cd "$(dirname "$0")/.."
tests=Tests/Kubernetes
KUBERNETES_DIR=$(realpath -m "${KUBERNETES_DIR:-.build/kubernetes}")
export KUBERNETES_DIR PYTHONPATH=$PWD/Tests/Interop

case ${1:-} in
  chart)
    $tests/programs.sh helm
    command=(env "PATH=$PATH:$KUBERNETES_DIR/env/bin") options=(-q "$tests/test_chart.py")
    ;;
  node)
    $tests/programs.sh node
    command=("$tests/node.sh" run)
    ;;&
  keep) command=("$tests/node.sh" exec) ;;&
  node | keep) options=(--exitfirst --capture no --verbose --tb short --durations 0 "$tests/test_node.py") ;;
  *)
    echo "test-kubernetes.sh: invalid argument \"${1:-}\": expected chart, node or keep" >&2
    exit 64
    ;;
esac
if [ -z "${PYTEST:-}" ]; then scripts/venv.sh; fi
exec "${command[@]}" "${PYTEST:-.build/interop-venv/bin/pytest}" "${options[@]}" "${@:2}"

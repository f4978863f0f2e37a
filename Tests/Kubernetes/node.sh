#!/usr/bin/env bash
# Runs a real Kubernetes node with an image of MERIDIAN_BIN. It needs root, and the programs that programs.sh fetches.
#
#   node.sh run COMMAND...    start the node, run COMMAND inside it, and stop the node
#   node.sh up                start the node, and keep it until Ctrl-C or `down`
#   node.sh exec COMMAND...   run COMMAND inside the running node, where kubectl, helm and meridian are on PATH
#   node.sh down              stop the running node
#
# The node has its own network, mount, PID and cgroup namespaces, and no route to the outside. It changes no setting of the
# host. Its files are in KUBERNETES_DIR/node (.build/kubernetes/node), where the logs stay until the next start.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
KUBERNETES_DIR=$(realpath -m "${KUBERNETES_DIR:-$here/../../.build/kubernetes}")
export KUBERNETES_DIR NODE_DIR=$KUBERNETES_DIR/node
cgroups=()

fail() {
  echo "node.sh: $1" >&2
  exit 1
}

# Nothing that is inherited may point the programs at another cluster, region or proxy.
set_environment() {
  unset "${!HELM_@}" "${!KUBECTL_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY KUBERNETES_SERVICE_{HOST,PORT}
  unset MERIDIAN_{ADMIN_URL,SERVICE_URL,TOKEN,CONTEXT,TLS_TRUST,AUTH_PLUGIN,AUTH_PARAMS}
  export PATH=$NODE_DIR/bin:$KUBERNETES_DIR/deb/usr/bin:$KUBERNETES_DIR/deb/usr/sbin:$PATH:/usr/sbin:/sbin
  export KUBECONFIG=$NODE_DIR/kubeconfig KUBECACHEDIR=$NODE_DIR/home/cache MERIDIAN_BIN=$NODE_DIR/bin/meridian
  export XDG_CONFIG_HOME=$NODE_DIR/home/config XDG_CACHE_HOME=$NODE_DIR/home/cache XDG_DATA_HOME=$NODE_DIR/home/data
}

link_programs() { # binary
  mkdir -p "$NODE_DIR/bin"
  ln -s "$1" "$NODE_DIR/bin/meridian"
  ln -s "$KUBERNETES_DIR"/env/bin/{kube*,helm,coredns} "$NODE_DIR/bin"
  local libraries=("$KUBERNETES_DIR"/deb/usr/lib/*-linux-gnu)
  printf '#!/bin/bash\nLD_LIBRARY_PATH=%q exec %q "$@"\n' "${libraries[0]}" "$KUBERNETES_DIR/deb/usr/sbin/nft" >"$NODE_DIR/bin/nft"
  chmod +x "$NODE_DIR/bin/nft"
}

# The node gets cgroups below ours, so our limits apply to it, and removing them cannot affect another program.
create_cgroups() {
  local controller path parent
  while IFS=: read -r _ controller path; do
    parent=/sys/fs/cgroup/${controller#name=}$path
    if [ -z "$controller" ]; then continue; fi
    mkdir "$parent/meridian-node-$$"
    cgroups+=("$parent/meridian-node-$$")
    if [ "$controller" = cpuset ]; then
      for file in cpuset.cpus cpuset.mems; do cat "$parent/$file" >"${cgroups[-1]}/$file"; done
    fi
  done </proc/self/cgroup
}

# With cgroup v2, a cgroup that has processes cannot pass controllers on. The node's goes below the nearest one that does.
create_unified_cgroup() {
  local parent
  parent=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
  until passes_controllers "$parent"; do
    [ "${parent%/}" != /sys/fs/cgroup ] ||
      fail "no cgroup passes on the cpu, cpuset, memory and pids controllers: enable them in /sys/fs/cgroup/cgroup.subtree_control"
    parent=$(dirname "$parent")
  done
  mkdir "$parent/meridian-node-$$"
  cgroups+=("$parent/meridian-node-$$")
}

passes_controllers() { # cgroup
  local controller
  for controller in cpu cpuset memory pids; do grep -qw $controller "$1/cgroup.subtree_control" || return 1; done
}

# The process with ID 1 in the node. The kernel ends all the others with it.
first_process() {
  local parent
  [ -f "$NODE_DIR/pid" ] && ! flock --nonblock "$KUBERNETES_DIR/lock" true && parent=$(cat "$NODE_DIR/pid") &&
    pgrep --parent "$parent"
}

stop() {
  local first
  if first=$(first_process); then kill -TERM "$first"; fi
}

clean_up() {
  stop
  wait
  for cgroup in "${cgroups[@]}"; do find "$cgroup" -depth -type d -delete; done
  rm -rf "${NODE_DIR:?}"/{pid,ready,containerd,etcd,kubelet,volumes}
}

run() {
  [ "$(id -u)" -eq 0 ] || fail "a node needs root"
  [ -x "$KUBERNETES_DIR/env/bin/kubelet" ] || fail "no programs in $KUBERNETES_DIR: run $here/programs.sh node"
  local binary
  binary=$(realpath -m "${MERIDIAN_BIN:-$here/../../.build/release/meridian}")
  [ -x "$binary" ] || fail "no binary at $binary: run make build, or set MERIDIAN_BIN"
  if [ -n "${MERIDIAN_0_3_0:-}" ]; then MERIDIAN_0_3_0=$(realpath -e "$MERIDIAN_0_3_0"); fi
  for path in "$binary" "$here" "$NODE_DIR"; do
    case $path in /run/* | /var/lib/* | /var/log/*) fail "the node cannot see $path: it has its own /run, /var/lib and /var/log" ;; esac
  done
  exec 9>"$KUBERNETES_DIR/lock"
  flock --nonblock 9 || fail "a node is already running: stop it with $0 down"
  rm -rf "$NODE_DIR"
  install -d -m 0700 "$NODE_DIR"
  trap clean_up EXIT
  trap 'exit 130' INT TERM HUP
  link_programs "$binary"
  set_environment
  local enter=() own=(--cgroup)
  if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
    create_unified_cgroup
    # The root of the cgroup namespace must be empty to pass controllers on, so its first process moves to a leaf.
    mkdir "${cgroups[0]}/node"
    # shellcheck disable=SC2016 # The inner shell expands these.
    enter=(unshare --cgroup bash -c 'echo 0 >"$0" && exec "$@"' "${cgroups[0]}/node/cgroup.procs") own=()
  else
    create_cgroups
  fi
  (
    echo $BASHPID >"$NODE_DIR/pid"
    for cgroup in "${cgroups[@]}"; do echo 0 >"$cgroup/cgroup.procs"; done
    exec setpriv --pdeathsig KILL "${enter[@]}" unshare --net --mount --propagation private "${own[@]}" --uts --ipc \
      --pid --fork --kill-child --mount-proc "$here/boot.sh" "$@"
  ) <&0 9>&- &
  wait $!
}

case ${1:-}:$# in
  run:1 | exec:1) fail "$1 needs a command" ;;
  run:*) run "${@:2}" ;;
  up:1) run sleep infinity ;;
  exec:*)
    first=$(first_process) && [ -f "$NODE_DIR/ready" ] || fail "no node is ready: start one with $0 up"
    set_environment
    exec nsenter --target "$first" --net --mount --uts --ipc --pid --wdns="$PWD" "${@:2}"
    ;;
  down:1)
    stop
    if [ -f "$KUBERNETES_DIR/lock" ]; then flock "$KUBERNETES_DIR/lock" true; fi
    ;;
  *)
    sed -n '2,10s/^# \?//p' "$0" >&2
    exit 64
    ;;
esac

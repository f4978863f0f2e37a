#!/usr/bin/env bash
# Fetches the programs of the Kubernetes tests into KUBERNETES_DIR (.build/kubernetes). It installs nothing on the host.
#
#   programs.sh helm    Helm, unless it is on PATH
#   programs.sh node    Helm, kubectl and the servers of a node
#
# Kubernetes, Helm and CoreDNS come from conda-forge, through micromamba. The rest comes from Debian's packages.
set -euo pipefail
directory=$(realpath -m "${KUBERNETES_DIR:-$(dirname "$0")/../../.build/kubernetes}")
kubernetes=1.34

from_conda() { # file that shows that they are there, packages...
  if [ -x "$directory/env/bin/$1" ]; then return; fi
  shift
  if ! command -v micromamba >/dev/null; then
    echo "programs.sh: failed to install $*: micromamba is not on PATH; see https://mamba.readthedocs.io" >&2
    exit 1
  fi
  echo "installing $*"
  local action=create
  if [ -d "$directory/env/conda-meta" ]; then action=install; fi
  micromamba $action --quiet --yes --prefix "$directory/env" --override-channels --channel conda-forge "$@"
}

from_debian() { # file that shows that they are there, packages...
  if [ -e "$directory/deb/$1" ]; then return; fi
  shift
  echo "unpacking $*"
  mkdir -p "$directory/deb" "$directory/downloads"
  (cd "$directory/downloads" && apt-get download -qq -o APT::Sandbox::User=root "$@") || {
    echo "programs.sh: failed to download $*: run apt-get update, and try again" >&2
    exit 1
  }
  for package in "$directory"/downloads/*.deb; do dpkg-deb --extract "$package" "$directory/deb"; done
  rm -r "$directory/downloads"
}

case ${1:-} in
  helm) command -v helm >/dev/null || from_conda helm kubernetes-helm ;;
  node)
    from_conda kubelet kubernetes-{server,node,client}=$kubernetes kubernetes-helm coredns
    from_debian usr/bin/containerd containerd runc containernetworking-plugins
    from_debian usr/sbin/nft nftables libnftables1 libnftnl11 libmnl0 libxtables12 libjansson4 libedit2
    [ -x "$directory/etcd-3.5" ] || "$(dirname "$0")/../../docker/fetch-etcd.sh" "$directory/etcd-3.5"
    ;;
  *)
    echo "programs.sh: invalid argument \"${1:-}\": expected helm or node" >&2
    exit 64
    ;;
esac

#!/bin/sh
# Writes Debian 13's etcd 3.5 to FILE. It also runs on Debian 12, whose own etcd 3.4 drops every lease after a disk stall.
# apt fetches it from this system's Debian mirror and verifies its signature. The system's packages and lists do not change.
#
#   fetch-etcd.sh FILE      run `apt-get update` first
set -eu

file=${1:?usage: fetch-etcd.sh FILE}
# shellcheck disable=SC2016
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | head -n 1)
[ -n "$mirror" ] || { echo "fetch-etcd.sh: apt has no Debian mirror; run apt-get update" >&2 && exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/lists/partial"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >"$work/sources.list"
if [ "$(id -u)" -eq 0 ]; then chown _apt "$work"; fi
set -- -qq -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$work/lists" \
  -o Dir::Cache="$work" -o Acquire::Languages=none
apt-get "$@" update --error-on=any
(cd "$work" && apt-get "$@" download etcd-server/trixie)
dpkg-deb --extract "$work"/etcd-server_3.5.*.deb "$work/package"
install -m 755 "$work/package/usr/bin/etcd" "$file"

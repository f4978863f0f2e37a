#!/usr/bin/env bash
# Runs in the container of scripts/test-install.sh, beside the packages and the manual's commands (install.sh).
set -euxo pipefail
trap '[ $? -eq 0 ] || journalctl --no-pager -n 20 -u meridian' EXIT

export EDITOR='sed -i s/^clusterName=.*/clusterName=us/'
source install.sh

property() { systemctl show --value -p "$1" meridian; }

eventually() {
  for _ in $(seq 150); do
    if "$@"; then return; fi
    sleep 0.2
  done
  false
}

systemctl is-enabled meridian
[ "$(stat -c %U "/proc/$(property MainPID)")" = meridian ]
meridian clusters list | grep -x us
meridian topics create-subscription kept -s s
meridian produce kept 'before the kill'

kill -KILL "$(property MainPID)"
eventually meridian health
[ "$(property NRestarts)" = 1 ]
meridian consume kept -s s -n 1 | grep 'before the kill'

systemctl stop meridian
[ "$(property Result)" = success ]

if dpkg -s meridian >/dev/null 2>&1; then
  systemctl start meridian
  before=$(property MainPID)
  dpkg -i ./meridian_*.deb
  [ "$(property MainPID)" != "$before" ]
  eventually meridian health
  apt-get purge -y meridian
  [ "$(property ActiveState)" = inactive ]
  [ -d /var/lib/meridian/metadata ]
fi
echo passed

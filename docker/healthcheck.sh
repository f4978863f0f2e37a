#!/bin/bash
# Checks the health of this container's process: a region or a broker on its admin port, a bookie on its HTTP port. The role
# and the address are read from the process's command line and configuration file.
#
#   healthcheck.sh [DIRECTORY]   DIRECTORY lists the processes (/proc)
set -eu

tab=$'\t'
command=$(
  for process in "${1:-/proc}"/[0-9]*; do
    tr '\0' '\t' <"$process/cmdline" && echo
  done 2>/dev/null | grep -m 1 -E "^([^$tab]*/)?meridian$tab(standalone|witness|broker|bookie${tab}run)$tab" || :
)
broker_keys="bindAddress webServicePort webServicePortTls dataDirectory tlsCertificateFilePath
  tlsRequireTrustedClientCertOnConnect"
case $command in
  "")
    echo "no region, broker or bookie is running in this container" >&2
    exit 1
    ;;
  *"${tab}bookie${tab}run$tab"*) role=bookie keys="bindAddress bookiePort httpServerHost httpServerPort" ;;
  *"${tab}broker$tab"*) role=broker keys=$broker_keys ;;
  *) role=standalone keys=$broker_keys ;;
esac

# The value of the option $1 in the command line.
option() {
  printf '%s' "$command" | tr '\t' '\n' | sed -n -e "/^$1\$/{n;p;}" -e "s/^$1=//p" | tail -n 1
}

file=$(option --config)
# shellcheck disable=SC2086
settings=$(meridian config show --role $role ${file:+--config "$file"} $keys)

# The value of the setting $1, unless the option $2 overrides it.
setting() {
  value=$(if [ $# -gt 1 ]; then option "$2"; fi)
  echo "${value:-$(sed -n "s/^$1  *//p" <<<"$settings")}"
}

# Converts a bind address to an address to connect to.
reachable() {
  case $1 in
    0.0.0.0 | ::) echo 127.0.0.1 ;;
    *) echo "$1" ;;
  esac
}

# Formats an address for use in a URL.
host() {
  case $1 in
    *:*) echo "[$1]" ;;
    *) echo "$1" ;;
  esac
}

if [ $role != bookie ]; then
  address=$(host "$(reachable "$(setting bindAddress --bind-address)")")
  port=$(setting webServicePort --admin-port)
  case $port in [0-9]*) exec meridian health --admin-url "http://$address:$port" ;; esac
  # The plaintext port is closed. A generated certificate is valid for this address; with any other, or if clients need one,
  # check that the TLS port accepts connections.
  port=$(setting webServicePortTls --admin-tls-port)
  if [ -z "$(setting tlsCertificateFilePath --tls-cert)" ] && [ "$address" = 127.0.0.1 ] &&
    [ "$(setting tlsRequireTrustedClientCertOnConnect)" != true ]; then
    MERIDIAN_TLS_TRUST=$(setting dataDirectory --data)/certs/ca.crt exec meridian health --admin-url "https://$address:$port"
  fi
  exec 3<>"/dev/tcp/$(reachable "$(setting bindAddress --bind-address)")/$port"
  exit 0
fi
port=$(setting httpServerPort --http-port)
if [ -n "$port" ]; then
  exec meridian health --bookie --admin-url "http://$(host "$(reachable "$(setting httpServerHost --http-host)")"):$port"
fi
# Without an HTTP port, check that the bookie's client port accepts connections.
address=$(option --bind-address)
exec 3<>"/dev/tcp/$(reachable "${address:-$(setting bindAddress --host)}")/$(setting bookiePort --port)"

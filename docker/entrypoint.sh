#!/bin/sh
# Entry point of the image. `standalone` reads its flags from the variables below. Flags override variables, and variables
# override the configuration file. `certificates` is described below, and `secrets` runs secrets.sh. Every other command is
# passed to meridian unchanged.
#
#   MERIDIAN_CONFIG     configuration file of `standalone`, `broker` and `bookie run` (none)
#   REGION              name of the region (standalone)
#   ADVERTISED_ADDRESS  address that is advertised to clients (localhost)
#   PULSAR_PORT         port of the Pulsar protocol (6650); empty or off closes it
#   PULSAR_TLS_PORT     port of the Pulsar protocol over TLS (6651)
#   ADMIN_PORT          port of the admin API (8080); empty or off closes it
#   ADMIN_TLS_PORT      port of the admin API over TLS (none)
#   MERIDIAN_DATA       data directory (/data)
#   LOG_LEVEL           trace, debug, info, notice, warning or error (info)
#   TLS_CERT, TLS_KEY, TLS_TRUST   certificate, private key and trusted CAs of the TLS port (PEM); the region waits up to a
#                       minute for the certificate to appear
#   MESH_CERTS          directory of a CA that several regions share, used if TLS_CERT is not set. Every region can then
#                       read the CA's key, which `certificates` avoids.
#
# `broker` reads these too. Unlike flags, they let an earlier image start with the same Compose files.
#
#   PUBLIC_URLS         URLs to which a failover sends this region's clients, separated by commas (PROXY_URLS)
#   PROXY_URLS          the published URLs of the region's proxy (none)
#   ALL_PROXY_URLS      overrides PROXY_URLS with those of all proxies, which an earlier image would refuse (none)
#   START_CLOSED        true keeps a region that starts without metadata closed to clients until its refill ends (false)
#
# `certificates` writes REGION's certificate, its key and the CA certificate to /certs, and checks every day whether they are
# due for renewal. The CA is in /authority and is created if it does not exist. `certificates once` exits after the first
# check. CERT_NAMES lists additional host names for the certificate, separated by commas.
set -eu
# A core dump would contain keys and tokens.
ulimit -c 0

region=${REGION:-standalone}
advertised=${ADVERTISED_ADDRESS:-localhost}
public=${PUBLIC_URLS:-${ALL_PROXY_URLS:-${PROXY_URLS:-}}}
case ${START_CLOSED:-false} in
  true) closed=--closed ;;
  false) closed="" ;;
  *)
    echo "invalid START_CLOSED \"$START_CLOSED\": expected true or false" >&2
    exit 64
    ;;
esac

# Prints the value of the setting $1 in the configuration file, or in a variable that is named after it.
configured() {
  meridian config show ${MERIDIAN_CONFIG:+--config "$MERIDIAN_CONFIG"} "$1"
}

# Issues the region's certificate from the CA in directory $1, unless the current one is valid for another month.
# The files are written to directory $2, if it is given.
certify() (
  authority=$1
  output=${2:-}
  # Without the lock, regions that start at the same time would each create a CA.
  exec 9>"$authority/.lock"
  flock 9
  umask 077
  if [ ! -f "$authority/ca.crt" ]; then
    rm -f "$authority/ca.key"
    meridian certs create-ca --dir "$authority" >/dev/null
  fi
  set -- --dns "meridian-$region" --dns localhost --ip 127.0.0.1 ${CERT_NAMES:+--dns "$CERT_NAMES"}
  case $advertised in
    localhost) ;;
    *:*) set -- "$@" --ip "$advertised" ;;
    *[!0-9.]*) set -- "$@" --dns "$advertised" ;;
    *) set -- "$@" --ip "$advertised" ;;
  esac
  meridian certs issue "$region" --dir "$authority" ${output:+--output "$output"} --if-due "$@"
)

if [ "${1:-standalone}" = certificates ]; then
  trap 'exit 0' TERM INT
  while certify /authority /certs; do
    if [ "${2:-}" = once ]; then exit 0; fi
    sleep 86400 &
    wait $!
  done
  exit 1
fi

case "${1:-standalone} ${2:-}" in
  "standalone "*) ;;
  "secrets "*) shift && exec "$(dirname "$0")/secrets.sh" "$@" ;;
  "broker "*)
    shift
    exec meridian broker ${MERIDIAN_CONFIG:+--config "$MERIDIAN_CONFIG"} ${public:+--public-urls "$public"} $closed "$@"
    ;;
  "bookie run")
    shift 2
    exec meridian bookie run ${MERIDIAN_CONFIG:+--config "$MERIDIAN_CONFIG"} "$@"
    ;;
  *) exec meridian "$@" ;;
esac
if [ $# -gt 0 ]; then shift; fi
for argument in "$@"; do
  case $argument in -h | --help | --help-hidden) exec meridian standalone "$@" ;; esac
done

if [ -n "${MESH_CERTS:-}" ] && [ -z "${TLS_CERT:-}" ]; then
  if [ -n "${MERIDIAN_CONFIG:-}${clusterName:-}${PULSAR_PREFIX_clusterName:-}${advertisedAddress:-}${PULSAR_PREFIX_advertisedAddress:-}" ]; then
    region=${REGION:-$(configured clusterName)}
    advertised=${ADVERTISED_ADDRESS:-$(configured advertisedAddress)}
  fi
  TLS_CERT=$MESH_CERTS/$region.crt
  TLS_KEY=$MESH_CERTS/$region.key
  TLS_TRUST=${TLS_TRUST:-$MESH_CERTS/ca.crt}
  # A CA whose key was removed cannot issue certificates, but the existing one remains valid.
  if ! certify "$MESH_CERTS" && [ ! -f "$TLS_CERT" ]; then exit 1; fi
  # The loop ends with the region only when this script is process 1 of a container.
  if [ $$ -eq 1 ]; then while sleep 86400; do certify "$MESH_CERTS" || :; done & fi
fi

if [ -n "${TLS_CERT:-}" ] && [ ! -f "$TLS_CERT" ]; then
  echo "waiting for the certificate $TLS_CERT" >&2
  trap 'exit 143' TERM INT
  tries=300
  while [ ! -f "$TLS_CERT" ] && [ $tries -gt 0 ]; do
    sleep 0.2
    tries=$((tries - 1))
  done
fi

# The image itself sets MERIDIAN_DATA, so the file decides unless that is another directory, or has a region's data.
data=${MERIDIAN_DATA:-/data}
if [ -n "${MERIDIAN_CONFIG:-}${dataDirectory:-}${PULSAR_PREFIX_dataDirectory:-}" ] && [ "$data" = /data ] && [ ! -d /data/metadata ]; then
  directory=$(configured dataDirectory)
  if [ "$directory" != data ]; then data=$directory; fi
fi

# Unset variables are left to the configuration file and the defaults.
exec meridian standalone --data "$data" ${MERIDIAN_CONFIG:+--config "$MERIDIAN_CONFIG"} \
  ${REGION:+--cluster "$REGION"} ${ADVERTISED_ADDRESS:+--advertised-address "$ADVERTISED_ADDRESS"} \
  ${PULSAR_PORT+--pulsar-port "${PULSAR_PORT:-off}"} ${PULSAR_TLS_PORT:+--pulsar-tls-port "$PULSAR_TLS_PORT"} \
  ${ADMIN_PORT+--admin-port "${ADMIN_PORT:-off}"} ${ADMIN_TLS_PORT:+--admin-tls-port "$ADMIN_TLS_PORT"} \
  ${LOG_LEVEL:+--log-level "$LOG_LEVEL"} ${public:+--public-urls "$public"} $closed \
  ${TLS_CERT:+--tls-cert "$TLS_CERT"} ${TLS_KEY:+--tls-key "$TLS_KEY"} ${TLS_TRUST:+--tls-trust "$TLS_TRUST"} "$@"

#!/bin/sh
# Runs `meridian secrets` for the processes of REGION. Each role gets a directory in /secrets that holds only its own
# credentials. The signing keys stay in /authority.
#
#   secrets.sh          renews what is due, and checks again every day
#   secrets.sh once     renews what is due, and exits
#   secrets.sh force    replaces every certificate, and exits
#   secrets.sh rotate | continue | status ...    see `meridian secrets --help`
#
#   CERT_NAMES, CERT_ADDRESSES   host names and IP addresses of the region's processes, separated by commas
#   ADVERTISED_ADDRESS           the name or address that outside clients connect to
#   EXTRA_CERT_NAMES             further names or addresses, such as that of a load balancer, separated by commas
#   CA_NAME                      common name of the root CA, if it has to be created
#   AUTHORITY, SECRETS           directories to use instead of /authority and /secrets
set -eu

secrets() {
  meridian secrets "$@" --region="${REGION:?set REGION to the name of the region}" --authority="${AUTHORITY:-/authority}" \
    --output="${SECRETS:-/secrets}" --host="${CERT_NAMES:+$CERT_NAMES,}${CERT_ADDRESSES:+$CERT_ADDRESSES,}${ADVERTISED_ADDRESS:-localhost}" \
    ${EXTRA_CERT_NAMES:+--host="$EXTRA_CERT_NAMES"}
}

issue() { secrets issue ${CA_NAME:+--common-name="$CA_NAME"} "$@"; }

case ${1:-} in
  "")
    trap 'exit 0' TERM INT
    while :; do
      issue
      sleep 86400 &
      wait $!
    done
    ;;
  once) issue ;;
  force) issue --force ;;
  *) secrets "$@" ;;
esac

#!/usr/bin/env bash
# Runs one cluster of the example in the foreground. Its first start creates its CA, token key and tokens.
set -euo pipefail

name=${1:-}
case $name in
  legacy) : "${PULSAR_HOME:?set it to the directory of an Apache Pulsar installation}" ;;
  us) ;;
  *) echo "usage: $0 legacy|us" >&2 && exit 2 ;;
esac

data=$PWD/.with-pulsar
own=$data/$name
if [ ! -d "$own" ]; then
  mkdir -p "$data"
  new=$(mktemp -d "$own.XXXXXX")
  meridian certs init "$name" --dir "$new/ca" >/dev/null
  meridian tokens create-secret-key --output "$new/secret.key" >/dev/null
  for role in admin link shop; do
    meridian tokens create --secret-key "$new/secret.key" --subject "$role" --output "$new/$role.token" >/dev/null
  done
  mv "$new" "$own"
fi
meridian certs issue "$name" --dir "$own/ca" --output "$own/certs" --if-due

settings=$(<"$(dirname "$0")/$name.conf")
printf '%s\n' "${settings//@DATA@/"$data"}" >"$own/conf"
if [ "$name" = us ]; then exec meridian standalone --config "$own/conf" --data "$own/data"; fi
exec "$PULSAR_HOME/bin/pulsar" standalone --config "$own/conf" --no-functions-worker --no-stream-storage \
  --advertised-address localhost --bookkeeper-port 28180 --metadata-dir "$own/metadata" --bookkeeper-dir "$own/bookies"

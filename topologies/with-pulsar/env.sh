# Source this file in bash, in the directory in which start.sh runs.
DATA=$PWD/.with-pulsar

# `meridian` administers the region us.
export MERIDIAN_ADMIN_URL=http://localhost:18080 MERIDIAN_TOKEN=file://$DATA/us/admin.token

# `pulsar-admin` administers the cluster legacy.
pulsar-admin() {
  "$PULSAR_HOME/bin/pulsar-admin" --admin-url http://localhost:28080 \
    --auth-plugin org.apache.pulsar.client.impl.auth.AuthenticationToken --auth-params "file://$DATA/legacy/admin.token" "$@"
}

# `legacy meridian ...` does the same with Meridian's command line, which starts faster.
legacy() { MERIDIAN_ADMIN_URL=http://localhost:28080 MERIDIAN_TOKEN=file://$DATA/legacy/admin.token "$@"; }

# `shop CLUSTER produce|consume ...` is an application. Only its URL and its token depend on the cluster.
shop() {
  local url=pulsar://localhost:16650
  if [ "$1" = legacy ]; then url=pulsar://localhost:26650; fi
  MERIDIAN_TOKEN=file://$DATA/$1/shop.token meridian "${@:2}" --service-url "$url"
}

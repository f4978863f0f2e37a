#!/usr/bin/env bash
# Runs one site on this host: a cluster with its own CA and token key that publishes TLS ports only. See docs/two-sites.md.
#
#   docker/site.sh up REGION ADDRESS     start the site; ADDRESS is the DNS name or IPv4 address that others connect to
#   docker/site.sh up                    start it again with the saved settings; running containers are kept
#   docker/site.sh token ROLE [LIFETIME] print a token for an application, valid for 30d by default
#   docker/site.sh renew                 replace all certificates and the superuser's token, without a restart
#   docker/site.sh meridian ARGUMENTS    run the CLI inside the site as its superuser, e.g. meridian doctor
#   docker/site.sh monitor REGION ADDRESS CA_FILE   make this site's Prometheus scrape the brokers of another site
#   docker/site.sh roll                  replace one container at a time, e.g. for an upgrade
#   docker/site.sh down [-v]             stop the site; -v also deletes its data, its CA and its token key
#   docker/site.sh compose ARGUMENTS     run any Compose command, e.g. compose logs broker-1
#
# The settings are saved in site/site.env, and the operator's credentials in site/credentials. `up` and `roll` also save the
# variables of docker/.env.example that are set in the environment. SITE_DIR selects a directory other than site/.
set -euo pipefail
. "$(dirname "$0")/cluster.sh"

site_dir=${SITE_DIR:-$(dirname "$docker_dir")/site}
[[ $site_dir == /* ]] || site_dir=$PWD/$site_dir
settings=$site_dir/site.env
# These follow from the region and the address, so the environment must not override them.
unset REGION ADVERTISED_ADDRESS WAN_1 WAN_2 AUTHORITY_VOLUME PORT_SET PROMETHEUS_PEERS

project() { echo "meridian-site-$(project_suffix "$1")"; }

compose() {
  PROMETHEUS_PEERS=$site_dir/prometheus "${program[@]}" -p "$(project "$1")" -f "$docker_dir/region.yaml" --env-file "$settings" "${@:2}"
}

setting() { # variable, [default]
  local value=${!1-$(env_value "$settings" "$1")}
  echo "${value:-${2:-}}"
}

port() { echo "$(setting PORTS)$(setting "$1" "$2")"; }

save() { # variable, value
  { grep -v "^$1=" "$settings" || true; } >"$settings.new"
  echo "$1=$2" >>"$settings.new"
  mv "$settings.new" "$settings"
}

save_environment() {
  local variable
  for variable in $(sed -n '/^# ---- machine.yaml/q; s/^#\{0,1\}\([A-Z][A-Z_0-9]*\)=.*/\1/p' "$docker_dir/.env.example"); do
    if [ -n "${!variable+set}" ]; then save "$variable" "${!variable}"; fi
  done
}

check_address() {
  [[ $1 =~ ^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$ ]] ||
    usage_error "invalid address $(printf %q "$1"): expected a DNS name or an IPv4 address without a scheme or port, e.g. us.example.com"
  case $1 in
    localhost | 127.* | 0.0.0.0) usage_error "invalid address $1: other sites cannot connect to it; use this host's DNS name or IP address" ;;
  esac
}

configure() { # region, address
  check_region_name "$1"
  check_address "$2"
  if [ ! -f "$settings" ]; then
    mkdir -p "$site_dir/prometheus"
    # public/default always exists, so the service `init` creates no demo namespace.
    cat >"$settings" <<SETTINGS
# Settings of this site; docker/.env.example describes them. Apply a change with \`docker/site.sh up\` or \`roll\`.
REGION=$1
PORT_SET=tls
PORTS=
PUBLISH_ADDRESS=0.0.0.0
AUTHORITY_VOLUME=$(project "$1")_authority
CA_NAME=Meridian CA $1
NAMESPACE=public/default
WAN_1=site-$1-1
WAN_2=site-$1-2
SETTINGS
  fi
  [ "$(setting REGION)" = "$1" ] ||
    fail "$site_dir belongs to region $(setting REGION), not $1; set SITE_DIR to another directory, or delete that site with \`down -v\`"
  save ADVERTISED_ADDRESS "$2"
}

load() {
  [ -f "$settings" ] || fail "there is no site in $site_dir; create one with \`$0 up REGION ADDRESS\`"
  region=$(setting REGION) address=$(setting ADVERTISED_ADDRESS) image=$(setting MERIDIAN_IMAGE meridian)
  require_docker
}

export_credentials() (
  umask 077
  mkdir -p "$site_dir/credentials"
  for file in ca.crt admin.token; do
    docker run --rm --network none --no-healthcheck -v "$(project "$region")_admin:/certs:ro" --entrypoint cat "$image" "/certs/$file" \
      >"$site_dir/credentials/$file.new"
    mv "$site_dir/credentials/$file.new" "$site_dir/credentials/$file"
  done
  echo "$region: CA certificate and superuser token written to $site_dir/credentials"
)

print_next_steps() {
  cat <<STEPS

Site $region is up. It is safe to run this command again.
Open these TCP ports of $address:
  $(port BROKER_1_TLS_PORT 6661), $(port BROKER_2_TLS_PORT 6671)        to the other sites and to operators
  $(port PULSAR_TLS_PORT 6651)              to clients and to operators
  $(port ADMIN_TLS_PORT 8443), $(port BROKER_1_ADMIN_TLS_PORT 8444), $(port BROKER_2_ADMIN_TLS_PORT 8445)  to operators
Then run on your workstation:
  scp -r $address:$(printf %q "$site_dir")/credentials/. $region
  meridian context add $region --admin-url https://$address:$(port ADMIN_TLS_PORT 8443) \\
    --service-url pulsar+ssl://$address:$(port PULSAR_TLS_PORT 6651) --token-file $region/admin.token --tls-trust $region/ca.crt
Console: https://$address:$(port ADMIN_TLS_PORT 8443)/console/
  Import $region/ca.crt into your browser, and sign in with the token in $region/admin.token.
STEPS
}

monitor() { # region, address, CA file
  check_region_name "$1"
  check_address "$2"
  grep -qs 'BEGIN CERTIFICATE' "$3" || fail "$3 is not a readable PEM certificate; use ca.crt from the credentials of site $1"
  install -m 644 "$3" "$site_dir/prometheus/$1.crt"
  local targets="\"$2:$(port BROKER_1_ADMIN_TLS_PORT 8444)\", \"$2:$(port BROKER_2_ADMIN_TLS_PORT 8445)\""
  echo "- { targets: [$targets], labels: { __scheme__: https, region: \"$1\" } }" >"$site_dir/prometheus/$1.yml"
  chmod a+rX "$site_dir/prometheus" "$site_dir/prometheus/$1.yml"
  # Prometheus reads CA certificates only when it starts.
  if [ -n "$(container "$region" prometheus)" ]; then quietly docker restart "$(container "$region" prometheus)"; fi
  echo "$region: Prometheus scrapes $targets; edit $site_dir/prometheus/$1.yml if $1 uses other ports"
}

[ $# -gt 0 ] || { print_help >&2 && exit 64; }
command=$1
shift
case $command in
  -h | --help | help) print_help ;;
  up)
    [ $# -eq 0 ] || [ $# -eq 2 ] || usage_error "up expects a region and an address, e.g. up us us.example.com"
    [ $# -eq 0 ] || configure "$1" "$2"
    load
    save_environment
    require_image "$image"
    if is_running "$region"; then echo "$region: already running; starting only what is stopped or has changed"; fi
    issue_secrets "$region"
    echo "$region: certificates and tokens ready"
    start_cluster "$region"
    export_credentials
    print_next_steps
    ;;
  token)
    [ $# -eq 1 ] || [ $# -eq 2 ] || usage_error "token expects a role and optionally a lifetime, e.g. token shop 90d"
    load
    create_token "$(setting AUTHORITY_VOLUME)" "$image" "$@"
    ;;
  renew)
    [ $# -eq 0 ] || usage_error "renew expects no arguments"
    load
    issue_secrets "$region" force
    echo "$region: certificates replaced; running processes reload them within seconds"
    export_credentials
    ;;
  meridian)
    load
    run_cli "$region" "$@"
    ;;
  monitor)
    [ $# -eq 3 ] || usage_error "monitor expects a region, its address and its CA certificate, e.g. monitor eu eu.example.com eu-ca.crt"
    load
    monitor "$@"
    ;;
  roll)
    [ $# -eq 0 ] || usage_error "roll expects no arguments"
    load
    require_image "$image"
    save_environment
    roll_cluster "$region"
    ;;
  down)
    case "$*" in "" | -v | --volumes) ;; *) usage_error "down expects -v or no arguments" ;; esac
    load
    stop_cluster "$region" "$@"
    if [ $# -gt 0 ]; then
      rm -rf "$settings" "$site_dir/credentials" "$site_dir/prometheus"
      echo "$region: data, keys and settings deleted"
    fi
    ;;
  compose)
    load
    compose "$region" "$@"
    ;;
  *) usage_error "unknown command $(printf %q "$command")" ;;
esac

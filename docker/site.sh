#!/usr/bin/env bash
# Runs one site: a cluster with its own CA and token key that publishes TLS ports only. See docs/two-sites.md.
#
#   docker/site.sh up REGION ADDRESS     start the site; ADDRESS is the DNS name or IPv4 address that others connect to
#   docker/site.sh up                    start it again with the saved settings; running containers are kept
#   docker/site.sh up ... --closed       start a rebuilt site closed to clients, until its refill ends
#   docker/site.sh witness NAME ADDRESS  start a witness instead of a cluster; up, token, renew, roll and down work as for a site
#   docker/site.sh backup FILE           save the site's keys, settings and metadata; keep the file private
#   docker/site.sh restore FILE          restore the keys and settings, to rebuild a site that has lost its messages
#   docker/site.sh restore FILE --metadata    also restore the metadata, and start the site; its bookies must have their data
#   docker/site.sh backup-key KEY_FILE [CREDENTIALS_FILE]   give the brokers the key, and the object store's credentials, with
#                                        which `meridian backup enable` saves a namespace's messages
#   docker/site.sh token ROLE [LIFETIME] print a token for an application, valid for 30d by default
#   docker/site.sh renew                 replace all certificates and the superuser's token, without a restart
#   docker/site.sh rotate [add|retire|replace KEY...]   show or rotate token-key, ca and internal-ca; see docs/guides/certificates.md
#   docker/site.sh revoke --id ID | --token-file FILE | --role ROLE   revoke tokens; the site's own are replaced first
#   docker/site.sh meridian ARGUMENTS    run the CLI inside the site as its superuser, e.g. meridian doctor
#   docker/site.sh share-metrics [LIFETIME]   let another site's Prometheus scrape this site, with a token (default 365d)
#   docker/site.sh monitor REGION ADDRESS CA_FILE [TOKEN_FILE]   make this site's Prometheus scrape another site; without the
#                                        token from its share-metrics, only its link and broker totals
#   docker/site.sh members               list the etcd members, bookies, brokers and proxies with their hosts and ports
#   docker/site.sh add bookie|broker|proxy [HOST]   add a member, by default on this host
#   docker/site.sh remove MEMBER         remove a bookie, a broker or a proxy; a bookie's ledgers are copied first
#   docker/site.sh replace MEMBER        start a member again with empty volumes, e.g. etcd-2 or bookie-3 after a disk failure
#   docker/site.sh add host ADDRESS...   spread the site over further hosts, which this host reaches over SSH
#   docker/site.sh replace host OLD [NEW]   set up the members of a lost host on an empty one
#   docker/site.sh roll                  check the settings, and replace one container at a time, e.g. for an upgrade
#   docker/site.sh upgrade-etcd FILE     back up the site to FILE, and upgrade etcd from 3.4 to 3.5, which cannot be undone
#   docker/site.sh down [-v]             hand the namespaces over, and stop the site; -v also deletes its data, keys and settings
#   docker/site.sh stop | start          stop or start only this host's containers, as meridian-site@.service does in a reboot
#   docker/site.sh compose ARGUMENTS     run any Compose command, e.g. compose logs broker-1
#
# The settings are saved in site/site.env, and the operator's credentials in site/credentials. `up` and `roll` also save the
# variables of docker/.env.example that are set in the environment. SITE_DIR selects a directory other than site/.
# A member is stopped only if `meridian ok-to-stop` agrees within STOP_TIMEOUT (2m).
set -euo pipefail
. "$(dirname "$0")/cluster.sh"
. "$docker_dir/monitoring.sh"
. "$docker_dir/backup.sh"
. "$docker_dir/credentials.sh"
. "$docker_dir/layout.sh"
. "$docker_dir/members.sh"
. "$docker_dir/hosts.sh"
. "$docker_dir/stop.sh"

site_dir=${SITE_DIR:-$(dirname "$docker_dir")/site}
[[ $site_dir == /* ]] || site_dir=$PWD/$site_dir
settings=$site_dir/site.env
# These follow from the region and the address, so the environment must not override them.
unset REGION ADVERTISED_ADDRESS WAN_1 WAN_2 AUTHORITY_VOLUME PORT_SET PROMETHEUS_PEERS MEMBERS REVISION
# Only `upgrade-etcd` sets this, after its backup.
unset ETCD_UPGRADE
# A site keeps these files in its directory, where a backup finds them.
unset BROKER_ENV BOOKIE_ENV PROXY_ENV WITNESS_ENV

project() { echo "meridian-site-$(project_suffix "$1")"; }

is_witness() { [ "$(env_value "$settings" SITE_KIND)" = witness ]; }

variables_file() { # role
  if [ -f "$site_dir/$1.env" ]; then echo "$site_dir/$1.env"; fi
}

compose() {
  local file=$site_dir/compose.yaml
  if is_witness; then file=$docker_dir/witness.yaml; fi
  BROKER_ENV=$(variables_file broker) BOOKIE_ENV=$(variables_file bookie) PROXY_ENV=$(variables_file proxy) \
    WITNESS_ENV=$(variables_file witness) \
    PROMETHEUS_PEERS=$site_dir/prometheus PROMETHEUS_CONFIG=$(setting PROMETHEUS_CONFIG peers/config.yaml) \
    "${program[@]}" -p "$(project "$1")" --project-directory "$docker_dir" -f "$file" -f "$docker_dir/tools.yaml" \
    --env-file "$settings" "${@:2}"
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
  for variable in $(sed -n '/^# ---- set by site.sh/q; s/^#\{0,1\}\([A-Z][A-Z_0-9]*\)=.*/\1/p' "$docker_dir/.env.example"); do
    if [ -n "${!variable+set}" ]; then save "$variable" "${!variable}"; fi
  done
  # An image without the tools is not worth keeping when Meridian's image changes.
  [ -z "${tools_image:-}" ] || has_tools "$tools_image" || save TOOLS_IMAGE ""
}

check_address() {
  [[ $1 =~ ^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$ ]] ||
    usage_error "invalid address $(printf %q "$1"): expected a DNS name or an IPv4 address without a scheme or port, e.g. us.example.com"
  case $1 in
    localhost | 127.* | 0.0.0.0) usage_error "invalid address $1: other sites cannot connect to it; use this host's DNS name or IP address" ;;
  esac
}

configure() { # region, address, [witness]
  check_region_name "$1"
  check_address "$2"
  if [ ! -f "$settings" ]; then
    mkdir -p "$site_dir/prometheus"
    cat >"$settings" <<SETTINGS
# Settings of this site; docker/.env.example describes them. Apply a change with \`docker/site.sh roll\`.
REGION=$1
PORT_SET=tls
PORTS=
PUBLISH_ADDRESS=0.0.0.0
AUTHORITY_VOLUME=$(project "$1")_authority
CA_NAME=Meridian CA $1
WAN_1=site-$1-1
WAN_2=site-$1-2
SETTINGS
    if [ -n "${3:-}" ]; then save SITE_KIND witness; else save MEMBERS "$fixed_members,proxy-2"; fi
  fi
  if is_witness; then
    [ -n "${3:-}" ] || fail "$site_dir belongs to a witness; use \`$0 witness NAME ADDRESS\`, or set SITE_DIR to another directory"
  elif [ -n "${3:-}" ]; then
    fail "$site_dir belongs to region $(setting REGION); run the witness on a third host, or set SITE_DIR to another directory"
  fi
  [ "$(setting REGION)" = "$1" ] ||
    fail "$site_dir belongs to region $(setting REGION), not $1; set SITE_DIR to another directory, or delete that site with \`down -v\`"
  [[ $(setting MEMBERS) != *@* || $(setting ADVERTISED_ADDRESS) == "$2" ]] ||
    fail "this host of the site is $(setting ADVERTISED_ADDRESS), not $2; to move its members, use \`$0 replace host\`"
  save ADVERTISED_ADDRESS "$2"
}

load() {
  [ -f "$settings" ] || fail "there is no site in $site_dir; create one with \`$0 up REGION ADDRESS\`"
  region=$(setting REGION) address=$(setting ADVERTISED_ADDRESS) image=$(setting MERIDIAN_IMAGE meridian)
  require_docker
  choose_tools_image "$(setting TOOLS_IMAGE)"
  is_witness || apply_layout
}

require_images() {
  require_image "$image"
  choose_tools_image "$tools_image"
  require_image "$tools_image"
}

configure_prometheus() { write_prometheus_config "$site_dir/prometheus" "$region" "$(setting RUNBOOK_URL)"; }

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

Site $region is up. Open these TCP ports:
  to the other sites and to operators  $(listed @HOST@:@PULSAR@ broker)
  to clients and to operators          $(listed @HOST@:@PULSAR@ proxy)
  to operators                         $(listed @HOST@:@ADMIN@ "proxy broker")
Then run on your workstation:
  scp -r $address:$(printf %q "$site_dir")/credentials/. $region
  meridian context add $region --admin-url https://$(listed @HOST@:@ADMIN@ proxy) \\
    --service-url ${ALL_PROXY_URLS%,https:*} --token-file $region/admin.token --tls-trust $region/ca.crt
Console: ${PROXY_URLS#*,}/console/
  Import $region/ca.crt into your browser, and sign in with the token in $region/admin.token.
STEPS
}

start_witness() {
  load
  require_images
  save_environment
  issue_secrets "$region"
  echo "$region: certificates and tokens ready"
  start_services "$region" witness witness
  start_renewal "$region"
  export_credentials
  cat <<STEPS

Witness $region is up. It is safe to run this command again.
Open these TCP ports of $address:
  $(port PULSAR_TLS_PORT 6651)  to both sites
  $(port ADMIN_TLS_PORT 8443)  to operators
Then run on your workstation:
  scp -r $address:$(printf %q "$site_dir")/credentials/. $region
  meridian context add $region --admin-url https://$address:$(port ADMIN_TLS_PORT 8443) \\
    --token-file $region/admin.token --tls-trust $region/ca.crt
  meridian join SITE SITE $region
STEPS
}

# Compose's `start` requires a container of `certs`, which issue_secrets removes, and it has no --no-deps.
start_containers() { # [options], [services...]
  local argument services
  services=$(compose "$region" ps --all --services)
  [ -n "$services" ] || fail "$region has no containers to start; run \`$0 up\`"
  for argument in "$@"; do
    if [[ $argument == [a-z]* ]]; then services=; fi
  done
  # shellcheck disable=SC2086
  compose "$region" up -d --no-deps --no-recreate "$@" $services
}

report_closure() { # whether this command has asked for a closed start
  [ "$(setting START_CLOSED)" = true ] || return 0
  local proxy
  proxy=$(members proxy | sed -n 1p)
  if ! on "$(host_of "$proxy")" compose "$region" exec -T "$proxy" bash -c ': </dev/tcp/127.0.0.1/6651' 2>/dev/null; then
    cat <<STEPS

Site $region is closed to clients. It opens when you have rebuilt it from your workstation:
  meridian mesh rebuild mesh.yaml --region $region
Without a mesh file, refill each namespace: meridian replication refill NAMESPACE --region $region
To open it without a refill: meridian replication open --region $region
STEPS
  elif [ "$1" = true ]; then
    fail "$region is open to clients: --closed applies only to a site that starts without data"
  fi
}

share_metrics() { # lifetime
  local token
  token=$(create_token "$(setting AUTHORITY_VOLUME)" "$tools_image" monitor "$1")
  chmod go-rwx "$site_dir"
  write_shared_metrics_config "$(setting BROKER_CONFIG broker.conf)" "$site_dir/broker-metrics.conf"
  save BROKER_CONFIG "$site_dir/broker-metrics.conf"
  (umask 077 && mkdir -p "$site_dir/credentials" && echo "$token" >"$site_dir/credentials/monitor.token")
  put_readable "$site_dir/prometheus/$region.token" <<<"$token"
  configure_prometheus
  restart_prometheus "$region"
  cat <<STEPS
$region: the broker settings are now in $site_dir/broker-metrics.conf. The first time, apply them with \`$0 roll\`.
The brokers' metrics then require a token. Copy ca.crt and monitor.token (valid for $1) from $site_dir/credentials
to each site that monitors this one, and run there:
  BROKERS=$(listed @HOST@:@ADMIN@ broker) \\
    TARGETS=$metrics_targets \\
    docker/site.sh monitor $region $address ca.crt monitor.token
STEPS
}

monitor() { # region, address, CA file, [token file]
  check_region_name "$1"
  check_address "$2"
  [ "$1" != "$region" ] || usage_error "$1 is this site, which its Prometheus always scrapes; specify another site"
  grep -qs 'BEGIN CERTIFICATE' "$3" || fail "$3 is not a readable PEM certificate; use ca.crt from the credentials of site $1"
  [ $# -eq 3 ] || grep -qsE '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+){2}\s*$' "$4" ||
    fail "$4 is not a readable token; use monitor.token, which \`site.sh share-metrics\` writes on site $1"
  local peer=$site_dir/prometheus/$1 file first second
  first=$2:$(port BROKER_1_ADMIN_TLS_PORT 8444) second=$2:$(port BROKER_2_ADMIN_TLS_PORT 8445)
  put_readable "$peer.crt" <"$3"
  if [ $# -eq 4 ]; then
    file=$peer.site
    chmod go-rwx "$site_dir"
    put_readable "$peer.token" <"$4"
    # A new token for the same address keeps the ports that were edited.
    [[ $(env_value "$file" GATEWAY) == "$2":* ]] ||
      printf '%s\n' "BROKERS=$first,$second" "GATEWAY=$2:$(port ADMIN_TLS_PORT 8443)" | put_readable "$file"
    [ -z "${TARGETS:-}" ] || printf '%s\n' "BROKERS=${BROKERS:-$first,$second}" "TARGETS=$TARGETS" >>"$file"
    rm -f "$peer.yml"
  else
    file=$peer.yml
    echo "- { targets: [\"$first\", \"$second\"], labels: { __scheme__: https, region: \"$1\" } }" | put_readable "$file"
    rm -f "$peer.site" "$peer.token"
  fi
  configure_prometheus
  restart_prometheus "$region"
  echo "$region: Prometheus scrapes $1 at $2; if $1 uses other ports than this site, edit $file and run \`$0 compose restart prometheus\`"
}

[ $# -gt 0 ] || { print_help >&2 && exit 64; }
command=$1
shift
if is_witness; then
  case "$command $*" in
    "up ") command=witness && set -- "$(setting REGION)" "$(setting ADVERTISED_ADDRESS)" ;;
    "backup "* | "backup-key "* | "restore "*) fail "a witness is never backed up or restored: start it empty, and run \`meridian join\` again" ;;
    "share-metrics "* | "monitor "*) fail "a witness has no Prometheus; the sites report whether it answers" ;;
    "members "* | "add "* | "remove "* | "replace "* | "upgrade-etcd "*) fail "$command does not apply to a witness, which is one process" ;;
    "up "*--closed*) usage_error "--closed does not apply to a witness" ;;
  esac
fi
case $command in
  -h | --help | help) print_help ;;
  witness)
    [ $# -eq 2 ] || usage_error "witness expects a name and an address, e.g. witness ap ap.example.com"
    configure "$1" "$2" witness
    start_witness
    ;;
  up)
    arguments=()
    for argument in "$@"; do
      if [ "$argument" = --closed ]; then export START_CLOSED=true; else arguments+=("$argument"); fi
    done
    wants_closed=${START_CLOSED:-false}
    set -- ${arguments[@]+"${arguments[@]}"}
    [ $# -eq 0 ] || [ $# -eq 2 ] || usage_error "up expects a region and an address, e.g. up us us.example.com"
    [ $# -eq 0 ] || configure "$1" "$2"
    load
    survey_hosts
    require_images
    save_environment
    if is_running "$region"; then echo "$region: already running; starting only what is stopped or has changed"; fi
    issue_secrets "$region"
    echo "$region: certificates and tokens ready"
    share_site
    start_cluster "$region"
    export_credentials
    print_next_steps
    report_closure "$wants_closed"
    ;;
  backup)
    [[ $# -eq 1 && $1 != -* ]] || usage_error "backup expects a file name, e.g. backup us.backup"
    load
    back_up "$1"
    ;;
  backup-key)
    [[ ($# -eq 1 || $# -eq 2) && $1 != -* ]] ||
      usage_error "backup-key expects a key file and optionally a credentials file, e.g. backup-key backup.key"
    load
    install_backup_key "$@"
    ;;
  restore)
    if [ $# -eq 2 ] && [ "$1" = --metadata ]; then set -- "$2" "$1"; fi
    [[ $# -eq 1 && $1 != -* || $# -eq 2 && $2 == --metadata ]] ||
      usage_error "restore expects a file name and optionally --metadata, e.g. restore us.backup"
    restore "$@"
    ;;
  token)
    [ $# -eq 1 ] || [ $# -eq 2 ] || usage_error "token expects a role and optionally a lifetime, e.g. token shop 90d"
    load
    create_token "$(setting AUTHORITY_VOLUME)" "$tools_image" "$@"
    ;;
  renew)
    [ $# -eq 0 ] || usage_error "renew expects no arguments"
    load
    issue_secrets "$region" force
    echo "$region: certificates replaced; running processes reload them within seconds"
    export_credentials
    distribute_secrets
    ;;
  meridian)
    load
    case $(setting SITE_KIND)${1:-} in
      metadata) metadata_command "${@:2}" ;;
      etcd | members | ok-to-stop) with_store "$@" ;;
      *) run_cli "$region" "$@" ;;
    esac
    ;;
  rotate)
    load
    rotate_keys "$@"
    ;;
  revoke)
    load
    revoke_tokens "$@"
    ;;
  members)
    [ $# -eq 0 ] || usage_error "members expects no arguments"
    load
    print_members
    ;;
  add | remove | replace)
    load
    require_tools
    is_running "$region" || fail "$region is not running; run \`$0 up\` first"
    survey_hosts
    change_members "$command" "$@"
    ;;
  upgrade-etcd)
    [[ $# -eq 1 && $1 != -* ]] || usage_error "upgrade-etcd expects a file name for the backup, e.g. upgrade-etcd us.backup"
    load
    require_tools
    upgrade_etcd "$1"
    ;;
  # How site.sh on another host of the site calls a function here.
  on-this-host)
    load
    "$@"
    ;;
  share-metrics)
    [ $# -le 1 ] || usage_error "share-metrics expects at most the lifetime of the token, e.g. share-metrics 90d"
    load
    share_metrics "${1:-365d}"
    ;;
  monitor)
    [ $# -eq 3 ] || [ $# -eq 4 ] ||
      usage_error "monitor expects a region, its address, its CA certificate and optionally a token, e.g. monitor eu eu.example.com ca.crt monitor.token"
    load
    monitor "$@"
    ;;
  roll)
    [ $# -eq 0 ] || usage_error "roll expects no arguments"
    load
    require_images
    if is_witness; then
      quietly compose "$region" rm --stop --force witness renewal
      start_witness
    else
      require_tools
      require_all_hosts
      check_settings "$region"
      save_environment
      issue_secrets "$region"
      share_site
      roll_cluster "$region"
    fi
    ;;
  down)
    case "$*" in "" | -v | --volumes) ;; *) usage_error "down expects -v or no arguments" ;; esac
    load
    stop_site "$@"
    ;;
  stop | start)
    [ $# -eq 0 ] || usage_error "$command expects no arguments; for one member, use compose $command MEMBER"
    load
    if [ "$command" = stop ]; then stop_containers; else resume_containers; fi
    ;;
  compose)
    load
    configure_prometheus
    if [ "${1:-}" = start ]; then start_containers "${@:2}"; else compose "$region" "$@"; fi
    ;;
  *) usage_error "unknown command $(printf %q "$command")" ;;
esac

#!/usr/bin/env bash
# Runs all regions of a topology on this host, each as a cluster of region.yaml. TOPOLOGY is a mesh file, or a folder with
# a topology.yaml, a REGION.env for each region, or both. See docker/README.md.
#
#   docker/mesh.sh TOPOLOGY up               start and link the regions; it is safe to repeat
#   docker/mesh.sh TOPOLOGY apply [FLAGS]    run `meridian mesh apply`, which also makes the changes that `up` skips
#   docker/mesh.sh TOPOLOGY lag [FLAGS]      show the replication lag of all regions
#   docker/mesh.sh TOPOLOGY doctor [FLAGS]   check all regions
#   docker/mesh.sh TOPOLOGY token ROLE       print a token that all regions accept for 30 days; `admin` is the superuser
#   docker/mesh.sh TOPOLOGY ca               print the CA certificate that TLS clients must trust
#   docker/mesh.sh TOPOLOGY cut|heal A B     disconnect the brokers of A from the network shared with B, or reconnect them
#   docker/mesh.sh TOPOLOGY monitor REGION   start Prometheus and Grafana in REGION, and scrape every process of all regions
#   docker/mesh.sh TOPOLOGY roll REGION      replace one container at a time, e.g. for an upgrade
#   docker/mesh.sh TOPOLOGY down [-v]        stop all regions; -v also deletes their data and their CA
#   docker/mesh.sh TOPOLOGY REGION ARGS      run any Compose command, e.g. us run --rm meridian brokers list
set -euo pipefail
. "$(dirname "$0")/cluster.sh"
. "$docker_dir/topology.sh"
. "$docker_dir/monitoring.sh"

generated=$docker_dir/.generated
# These differ from region to region, so the environment must not override them.
unset REGION WAN_1 WAN_2

project() { echo "meridian-$(project_suffix "$1")"; }

admin_url() { echo "https://$1-broker-1:8443,$1-broker-2:8443"; }

is_region() { contains "$(joined "${regions[@]}")" "$1" && [[ $1 != *,* ]]; }

require_region() { is_region "$1" || usage_error "unknown region $(printf %q "$1"): the regions are ${regions[*]}"; }

shares_metrics() { [ -f "$generated/$1/prometheus/$1.token" ]; }

# The name of the network between two regions: the one that both env files specify, otherwise both names in topology order.
wan_between() {
  local region shared
  shared=$(for region; do region_value "$region" WAN_1 && region_value "$region" WAN_2; done | sort | uniq -d | sed -n 1p)
  if [ -n "$shared" ]; then echo "$shared" && return; fi
  for region in "${regions[@]}"; do
    if [ "$region" = "$1" ]; then echo "$1-$2" && return; elif [ "$region" = "$2" ]; then echo "$2-$1" && return; fi
  done
}

# Every pair of regions has a network, linked or not, so that the CLI in any region reaches all others. region.yaml needs two.
wans_of() {
  local other names
  names=$(for other in "${regions[@]}"; do [ "$other" = "$1" ] || wan_between "$1" "$other"; done | awk '!seen[$0]++')
  # shellcheck disable=SC2086
  set -- "$1" $names
  [ $# -gt 1 ] || set -- "$@" "$1-spare"
  [ $# -gt 2 ] || set -- "$@" "$1"
  echo "${@:2}"
}

# Prints the Compose file that is merged over region.yaml. What regions share is external, because it belongs to no one project.
overlay() { # region, networks...
  local region=$1 number=0 wan service override="" shared_alias=""
  shift
  # With this name, Prometheus finds the metrics gateway while either broker runs.
  if shares_metrics "$region"; then shared_alias=", \"$region-brokers\""; fi
  # Compose 2 merges the definitions of a network, and 1.29 replaces them.
  if [ "$compose_v1" = false ]; then override='!override '; fi
  echo "volumes:"
  echo "  authority: { external: true, name: \"$authority\" }"
  echo "networks:"
  for wan; do echo "  wan-$((++number)): $override{ external: true, name: \"meridian-wan-$wan\" }"; done
  echo "services:"
  for service in $(members etcd); do echo "  $service: { image: \"$tools_image\" }"; done
  for service in broker-1 broker-2 meridian prometheus; do
    printf '  %s:\n    networks:\n' $service
    for ((number = 1; number <= $#; number++)); do
      case $service in
        broker-*) echo "      wan-$number: { aliases: [\"$region-$service\"$shared_alias] }" ;;
        *) echo "      wan-$number: {}" ;;
      esac
    done
    # It replaces the mount with the same target in region.yaml.
    if [[ $service == broker-* ]] && shares_metrics "$region"; then
      echo "    volumes: [\"./.generated/$region/broker.conf:/etc/meridian/broker.conf:ro\"]"
    fi
  done
}

put() { cat >"$1.$$" && mv "$1.$$" "$1"; }

# Writes the region's variables, Compose overlay and Prometheus targets.
generate() {
  local directory=$generated/$1 other wans
  read -ra wans <<<"$(wans_of "$1")"
  mkdir -p "$directory/prometheus"
  {
    # public/default always exists, so the service `init` creates nothing that the topology does not have.
    echo NAMESPACE=public/default
    echo PROMETHEUS_CONFIG=peers/config.yaml
    if [ ! -f "$folder/$1.env" ] || ! grep -q '^PORTS=' "$folder/$1.env"; then port_variables "$1"; fi
    if [ -n "$folder" ] && [ -f "$folder/$1.env" ]; then cat "$folder/$1.env" && echo; fi
    printf '%s\n' "REGION=$1" "WAN_1=${wans[0]}" "WAN_2=${wans[1]}" "PROMETHEUS_PEERS=./.generated/$1/prometheus"
  } | put "$directory/env"
  overlay "$1" "${wans[@]}" | put "$directory/overlay.yaml"
  if shares_metrics "$1"; then write_shared_metrics_config "$(setting "$1" BROKER_CONFIG broker.conf)" "$directory/broker.conf"; fi
  for other in "${regions[@]}"; do
    [ "$other" = "$1" ] || [ -f "$directory/prometheus/$other.site" ] ||
      echo "- { targets: [\"$other-broker-1:8080\", \"$other-broker-2:8080\"], labels: { region: \"$other\" } }"
  done | put "$directory/prometheus/mesh.yml"
  write_prometheus_config "$directory/prometheus" "$1" "$(setting "$1" RUNBOOK_URL "")"
  chmod -R a+rX "$directory/prometheus"
}

compose() {
  "${program[@]}" -p "$(project "$1")" -f "$docker_dir/region.yaml" -f "$docker_dir/tools.yaml" -f "$generated/$1/overlay.yaml" \
    --env-file "$generated/$1/env" "${@:2}"
}

setting() { # region, variable, default
  local value=${!2-$(env_value "$generated/$1/env" "$2")}
  echo "${value:-$3}"
}

port() { echo "$(setting "$1" PORTS "")$(setting "$1" "$2" "$3")"; }

check_ports() {
  local region twice
  twice=$(for region in "${regions[@]}"; do
    sed -n 's/^#\([A-Z_0-9]*_PORT\)=/\1 /p' "$docker_dir/.env.example" | while read -r variable default; do
      echo "$(setting "$region" PUBLISH_ADDRESS 127.0.0.1):$(port "$region" "$variable" "$default")"
    done
  done | sort | uniq -d | sed -n 1p)
  [ -z "$twice" ] || fail "$twice would be published twice; give each region its own PORTS, or ports that are at least 30 apart" 65
}

all_wans() { for region in "${regions[@]}"; do wans_of "$region" | tr ' ' '\n'; done | sort -u; }

create_shared() {
  local wan
  docker volume create "$authority" >/dev/null
  for wan in $(all_wans); do
    docker network inspect "meridian-wan-$wan" >/dev/null 2>&1 || docker network create --internal "meridian-wan-$wan" >/dev/null ||
      fail "failed to create the network meridian-wan-$wan; if Docker has no free subnet, set default-address-pools in daemon.json"
  done
}

# Removes the networks once no region has containers, and the CA once no region has data.
remove_shared() { # flags of `down`...
  local region wan
  for region in "${regions[@]}"; do
    if has_containers "$region"; then return; fi
  done
  for wan in $(all_wans); do
    # It may be gone already, or in use by a region of another topology.
    docker network rm "meridian-wan-$wan" >/dev/null 2>&1 || true
  done
  for region in "${regions[@]}"; do
    if docker volume inspect "$(project "$region")_etcd-1" >/dev/null 2>&1; then return; fi
  done
  case " $* " in
    *" -v "* | *" --volumes "*)
      docker volume rm "$authority" >/dev/null 2>&1 || true
      forget_monitoring
      rm -f "$generated/tools.env"
      ;;
  esac
}

# Prints a region in which the CLI can run: one with a running broker, or else one that still has its credentials.
available_region() {
  local region
  for region in "${regions[@]}"; do
    if [ -n "$(docker ps -q -f "label=com.docker.compose.project=$(project "$region")" -f status=running -f name=broker)" ]; then
      echo "$region" && return
    fi
  done
  for region in "${regions[@]}"; do
    if has_containers "$region"; then echo "$region" && return; fi
  done
  fail "no region of $topology is running; start them with \`$0 $topology up\`" 3
}

run_script() { compose "$1" run --rm -T --entrypoint bash meridian -ec "$2" </dev/null; } # region, script

# Only a link that is down or unknown is a failure. A backlog from before this start, or a warning, is not.
await_links() {
  local lag="meridian lag --ascii --no-color --warn 1000d --crit 1000d --down-crit 0s ${admin_urls[*]}"
  local script="until $lag >/tmp/lag 2>&1 || [ \$? = 1 ]; do [ \$SECONDS -lt 120 ] || { cat /tmp/lag; exit 1; }; sleep 1; done"
  quietly run_script "${regions[0]}" "$script" || fail "the regions are running, but not all links are up; see the report above"
  echo "links ready"
}

up() {
  local region job jobs=() failed=false
  if [ -n "$ignored_because" ]; then echo "using the env files instead of $topology_file: $ignored_because"; fi
  check_ports
  create_shared
  for region in "${regions[@]}"; do
    if is_running "$region"; then echo "$region: already running; starting only what is stopped or has changed"; fi
    issue_secrets "$region"
    echo "$region: certificates and tokens ready"
  done
  for region in "${regions[@]}"; do
    start_cluster "$region" &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job" || failed=true; done
  if $failed; then fail "not all regions started; run the command again to continue"; fi
  provision
  if [ ${#regions[@]} -gt 1 ]; then await_links; fi
  echo
  for region in "${regions[@]}"; do
    local host
    host=$(setting "$region" ADVERTISED_ADDRESS localhost)
    echo "$region  pulsar://$host:$(port "$region" PULSAR_PORT 6650)  http://$host:$(port "$region" ADMIN_PORT 8080)"
  done
  region=${regions[0]}
  echo "Console: http://$(setting "$region" ADVERTISED_ADDRESS localhost):$(port "$region" ADMIN_PORT 8080)/console/"
  echo "To get a token for signing in, run: $0 $topology token admin"
  echo "The mesh is up. It is safe to run this command again. Next: $0 $topology lag"
}

forget_monitoring() {
  local region
  for region in "${regions[@]}"; do rm -f "$generated/$region"/prometheus/*.{site,token,crt}; done
}

# Every region gets the token, because a Prometheus without it can no longer scrape any broker.
monitor() { # region
  local token certificate region other peer
  token=$(create_token "$authority" "$image" monitor 365d)
  certificate=$(with_authority "$authority" "$image" cat /authority/ca.crt)
  chmod go-rwx "$generated"
  forget_monitoring
  for region in "${regions[@]}"; do
    for other in "${regions[@]}"; do
      peer=$generated/$region/prometheus/$other
      put_readable "$peer.token" <<<"$token"
      [ "$other" != "$region" ] || continue
      put_readable "$peer.crt" <<<"$certificate"
      # The brokers of a region share one certificate.
      printf '%s\n' "BROKERS=$other-broker-1:8443,$other-broker-2:8443" "GATEWAY=$other-brokers:8443" \
        "SERVER_NAME=$other-broker-1" | put_readable "$peer.site"
    done
    generate "$region"
  done
  # Only now, so that a broker that fails to start leaves no other region without its token.
  for region in "${regions[@]}"; do
    start_services "$region" broker-1 broker-1
    start_services "$region" broker-2 broker-2
    restart_prometheus "$region"
  done
  COMPOSE_PROFILES=observability quietly compose "$1" up -d --no-deps prometheus grafana || fail "$1: failed to start Prometheus and Grafana"
  echo "$1: Prometheus on port $(port "$1" PROMETHEUS_PORT 9090), Grafana on port $(port "$1" GRAFANA_PORT 3000)"
}

case ${1:-} in
  "") print_help >&2 && exit 64 ;;
  -h | --help | help) print_help && exit ;;
esac
topology=$1
if [ -d "$topology" ]; then
  folder=${topology%/} topology_file=${topology%/}/topology.yaml
elif [ -f "$topology" ]; then
  folder="" topology_file=$topology
  if [ "$(basename "$topology")" = topology.yaml ]; then folder=$(dirname "$topology"); fi
else
  usage_error "$(printf %q "$topology") is not a mesh file or a folder; e.g. $0 topologies/active-active up"
fi
[ $# -ge 2 ] || usage_error "missing command after $topology, e.g. up"
command=$2
shift 2

require_docker
compose_v1=false
if [ ${#program[@]} -eq 1 ] && [[ $(docker-compose version --short) == 1.* ]]; then compose_v1=true; fi
# The image and the CA are the same for all regions.
mesh_setting() { # variable, default
  local value=${!1:-} file
  if [ -n "$folder" ]; then for file in "$folder"/*.env; do value=${value:-$(env_value "$file" "$1")}; done; fi
  echo "${value:-$2}"
}
image=$(mesh_setting MERIDIAN_IMAGE meridian) authority=$(mesh_setting AUTHORITY_VOLUME meridian-cluster-authority)
case $command in up | roll) require_image "$image" ;; esac
choose_tools_image "$(mesh_setting TOOLS_IMAGE "$(env_value "$generated/tools.env" TOOLS_IMAGE)")"
case $command in up | roll) if has_tools "$image"; then mkdir -p "$generated" && echo "TOOLS_IMAGE=$image" >"$generated/tools.env"; fi ;; esac
read_topology
admin_urls=()
for region in "${regions[@]}"; do
  generate "$region"
  admin_urls+=(--admin-url "$(admin_url "$region")")
done

case $command in
  up)
    [ $# -eq 0 ] || usage_error "up expects no arguments"
    if [ -n "$(items settings)" ]; then
      echo "warning: \`settings\` in $topology_file applies only to \`meridian mesh up\`; set BROKER_ENV or BROKER_CONFIG in REGION.env" >&2
    fi
    up
    ;;
  apply) apply_topology "$@" ;;
  lag | doctor)
    region=$(available_region)
    run_cli "$region" "$command" "$@" "${admin_urls[@]}"
    ;;
  token)
    [ $# -eq 1 ] || usage_error "token expects a role, e.g. token shop"
    create_token "$authority" "$image" "$1"
    ;;
  ca) with_authority "$authority" "$image" cat /authority/ca.crt ;;
  cut | heal)
    [ $# -eq 2 ] && [ "$1" != "$2" ] || usage_error "$command expects two different regions, e.g. $command us eu"
    require_region "$1"
    require_region "$2"
    PROJECT=$(project "$1") REGION=$1 "$docker_dir/chaos.sh" "$command" "$(wan_between "$1" "$2")"
    ;;
  monitor)
    [ $# -eq 1 ] || usage_error "monitor expects a region, e.g. monitor us"
    require_region "$1"
    monitor "$1"
    ;;
  roll)
    [ $# -eq 1 ] || usage_error "roll expects a region, e.g. roll us"
    require_region "$1"
    require_tools
    check_settings "$1"
    roll_cluster "$1"
    ;;
  down)
    for region in "${regions[@]}"; do stop_cluster "$region" "$@"; done
    remove_shared "$@"
    ;;
  *)
    is_region "$command" || usage_error "unknown command or region $(printf %q "$command"): the regions are ${regions[*]}"
    [ $# -gt 0 ] || usage_error "missing Compose command after $command, e.g. $command ps"
    case " $* " in *" up "* | *" run "* | *" create "*) create_shared ;; esac
    compose "$command" "$@"
    if [ "$1" = down ]; then remove_shared "$@"; fi
    ;;
esac

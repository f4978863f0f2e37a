# Reads the regions and namespaces of a mesh for mesh.sh, and applies them with `meridian mesh apply`.
#
# `read_topology` sets `description` to the lines that `meridian mesh describe` prints, and `regions` to the region names.
# shellcheck shell=bash disable=SC2154

# Prints the lines of one kind (such as region or namespace) without their first word.
items() { sed -n "s/^$1 //p" <<<"$description"; }

contains() { [[ ,$1, == *",$2,"* ]]; } # list, item

joined() { (IFS=, && echo "$*"); }

region_value() { if [ -n "$folder" ]; then env_value "$folder/$1.env" "$2"; fi; } # region, variable

# A folder without a topology file is a full mesh of its env files, with one namespace.
topology_of_env_files() { # regions...
  local namespace="" region other links=""
  echo regions:
  for region; do
    echo "  '$region': {}"
    namespace=${namespace:-$(region_value "$region" NAMESPACE)}
  done
  while [ $# -gt 1 ]; do
    for other in "${@:2}"; do links+="${links:+, }{ between: ['$1', '$other'] }"; done
    shift
  done
  namespace=${namespace:-demo/orders}
  echo "links: [$links]"
  echo "tenants: { '${namespace%/*}': {} }"
  echo "namespaces: { '$namespace': { deduplication: true, retentionTime: 1d, retentionSize: 1G } }"
}

# Prints why the env files of the folder have to be used instead of its topology file, if they do.
env_files_conflict() { # regions of the env files...
  local region
  for region; do
    if ! items region | cut -d ' ' -f 1 | grep -qxF "$region"; then
      echo "it has no region $region" && return
    elif [ -n "$(region_value "$region" NAMESPACE)" ]; then
      echo "$region.env sets NAMESPACE" && return
    fi
  done
}

# Sets `ignored_because` if there is a topology file that is not used.
read_topology() {
  local from_files=() file region
  ignored_because=""
  if [ -n "$folder" ]; then
    for file in "$folder"/*.env; do
      if [ -f "$file" ]; then from_files+=("$(basename "$file" .env)"); fi
    done
  fi
  if [ -f "$topology_file" ]; then
    local cli=(docker run --rm -i --network none --no-healthcheck "$image")
    if ! docker image inspect "$image" >/dev/null 2>&1; then
      ignored_because="the image $image does not exist"
    elif description=$("${cli[@]}" mesh describe /dev/stdin <"$topology_file" 2>&1); then
      ignored_because=$(env_files_conflict ${from_files[@]+"${from_files[@]}"})
    elif [[ $description == *"Usage: meridian mesh <subcommand>"* ]]; then
      ignored_because="the image $image is too old to read mesh files; rebuild it"
    else
      description=${description#Error: }
      fail "${description//\/dev\/stdin/$topology_file}" 65
    fi
  fi
  if [ ! -f "$topology_file" ] || [ -n "$ignored_because" ]; then
    [ ${#from_files[@]} -gt 0 ] || fail "cannot use $topology_file: ${ignored_because:-it does not exist, and $folder has no REGION.env files}" 66
    description=$(printf 'region %s 16650 16651 18080\n' "${from_files[@]}")
  fi
  if [ -n "$(items witness)" ] || items auto-failover | grep -q '^[^ ]* true'; then
    fail "$topology_file sets \`witness\` or \`autoFailover\`, which only \`meridian mesh up\` applies; for containers, see docs/two-sites.md#add-a-witness" 65
  fi
  regions=()
  while read -r region _; do
    check_region_name "$region"
    regions+=("$region")
  done < <(items region)
}

# Prints the exact ports of a region as variables of region.yaml. The brokers' ports follow from those of the proxy.
port_variables() { # region
  local name pulsar tls admin
  while read -r name pulsar tls admin; do
    [ "$name" = "$1" ] || continue
    printf '%s\n' PORTS= "PULSAR_PORT=$pulsar" "PULSAR_TLS_PORT=$tls" "ADMIN_PORT=$admin" "ADMIN_TLS_PORT=$((admin + 363))" \
      "BROKER_1_PORT=$((pulsar + 10))" "BROKER_1_TLS_PORT=$((tls + 10))" "BROKER_1_ADMIN_PORT=$((admin + 1))" \
      "BROKER_2_PORT=$((pulsar + 20))" "BROKER_2_TLS_PORT=$((tls + 20))" "BROKER_2_ADMIN_PORT=$((admin + 2))" \
      "BROKER_1_ADMIN_TLS_PORT=$((admin + 364))" "BROKER_2_ADMIN_TLS_PORT=$((admin + 365))" \
      "PROMETHEUS_PORT=$((admin + 1010))" "GRAFANA_PORT=$((admin > 6104 ? admin - 5080 : admin + 1020))"
  done < <(items region)
}

# Runs `meridian mesh apply` on the topology, with each region's SEND_TO.
apply_topology() { # flags...
  local region targets namespace terminal=-T file=$generated/${regions[0]}/topology.yaml
  local script="export XDG_CONFIG_HOME=/tmp;"
  if [ -f "$topology_file" ] && [ -z "$ignored_because" ]; then cat "$topology_file"; else topology_of_env_files "${regions[@]}"; fi |
    put_readable "$file"
  for region in "${regions[@]}"; do
    script+="meridian context add $region --admin-url $(admin_url "$region") --token-file /certs/admin.token --tls-trust /certs/ca.crt >/dev/null;"
    targets=$(region_value "$region" SEND_TO) namespace=$(region_value "$region" NAMESPACE)
    if [ -n "$targets" ]; then set -- "$@" --send-to "${namespace:-demo/orders},$region,$targets"; fi
  done
  if [ -t 0 ] && [ -t 1 ]; then terminal=""; fi
  region=$(available_region)
  compose "$region" run --rm $terminal -v "$file:/topology.yaml:ro" --entrypoint bash meridian \
    -ec "$script"'exec meridian mesh provision /topology.yaml "$@"' - "$@"
}

# Applies the topology, except for the changes that remove something or can discard messages.
provision() {
  local output command
  command="$0 $(printf %q "$topology") apply"
  if ! output=$(apply_topology --yes --keep-data 2>&1 </dev/null); then
    [[ $output != *"Usage: meridian mesh <subcommand>"* ]] ||
      fail "the regions are running, but the image $tools_image is too old to apply the topology; rebuild it"
    fail "the regions are running, but applying the topology failed:"$'\n'"$output"$'\n'"To pass flags to \`meridian mesh apply\`, run: $command FLAGS"
  fi
  # Leaves out the steps, and what Compose prints about the container.
  awk '!/^  / { hidden = /^(Plan:|Not in the file, and never|Creating | ?Container |Waiting |Reading |Applying )/ } !hidden' <<<"$output"
  if [[ $output == *"Skipped, because"* ]]; then echo "To make the skipped changes with \`meridian mesh apply\`, run: $command"; fi
  if [[ $output == *"--prune would do this"* ]]; then echo "To remove what the file lacks, run: $command --prune"; fi
}

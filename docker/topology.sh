# Reads the regions and namespaces of a mesh for mesh.sh, and turns them into commands of the CLI.
#
# `read_topology` sets `description` to the lines that `meridian mesh describe` prints, and `regions` to the region names.
# shellcheck shell=bash disable=SC2154

# Prints the lines of one kind (such as region or namespace) without their first word.
items() { sed -n "s/^$1 //p" <<<"$description"; }

# Prints the values of a namespace's line of one kind, if it has one.
values_of() { items "$1" | awk -v name="$2" '$1 == name { $1 = ""; print substr($0, 2) }'; } # kind, namespace

contains() { [[ ,$1, == *",$2,"* ]]; } # list, item

joined() { (IFS=, && echo "$*"); }

region_value() { if [ -n "$folder" ]; then env_value "$folder/$1.env" "$2"; fi; } # region, variable

# A folder without a topology file is a full mesh of its env files, with one namespace.
describe_env_files() { # regions...
  local all namespace="" region other
  all=$(joined "$@")
  for region; do
    echo "region $region 16650 16651 18080"
    namespace=${namespace:-$(region_value "$region" NAMESPACE)}
  done
  while [ $# -gt 1 ]; do
    for other in "${@:2}"; do echo "link $1 $other"; done
    shift
  done
  namespace=${namespace:-demo/orders}
  echo "tenant ${namespace%/*} $all"
  echo "namespace $namespace $all $all true - 1440 1024"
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
      ignored_because="the image $image is too old to read topology files; rebuild it"
    else
      description=${description#Error: }
      fail "${description//\/dev\/stdin/$topology_file}" 65
    fi
  fi
  if [ ! -f "$topology_file" ] || [ -n "$ignored_because" ]; then
    [ ${#from_files[@]} -gt 0 ] || fail "cannot use $topology_file: ${ignored_because:-it does not exist, and $folder has no REGION.env files}" 66
    description=$(describe_env_files "${from_files[@]}")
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

are_linked() { items link | grep -xF -e "$1 $2" -e "$2 $1" >/dev/null; }

# Prints the region itself and those regions of a list that it has a link to.
reachable() { # region, list
  local other found=$1
  for other in ${2//,/ }; do
    if are_linked "$1" "$other"; then found+=,$other; fi
  done
  echo "$found"
}

has_relays() { [ "$(values_of relay "$1")" = true ]; } # namespace

# Prints the region itself and those regions of a list that it reaches in a namespace, directly or through relays.
reachable_in() { # namespace, region, list
  local other found=$2
  for other in ${3//,/ }; do
    if [ "$other" != "$2" ] && { has_relays "$1" || are_linked "$2" "$other"; }; then found+=,$other; fi
  done
  echo "$found"
}

# Prints the regions of a list that a region knows by name only. `relay: false` counts, because the namespace may still list them.
indirect_peers() { # region, list
  local name members other
  while read -r name members _; do
    [ -n "$(values_of relay "$name")" ] && contains "$members" "$1" || continue
    for other in ${members//,/ }; do
      if [ "$other" != "$1" ] && contains "$2" "$other" && ! are_linked "$1" "$other"; then echo "$other"; fi
    done
  done < <(items namespace) | sort -u
}

# Prints the policy `relay` for the regions of a namespace.
relay_policy() { # list
  local region peers links=()
  for region in ${1//,/ }; do
    peers=$(reachable "$region" "$1") && peers=${peers#*,}
    links+=("\"$region\":[\"${peers//,/\",\"}\"]")
  done
  echo "{\"links\":{$(joined "${links[@]}")}}"
}

# Prints the regions that a region replicates a namespace to.
destinations() { # region, namespace, the namespace's sendTo
  local own default
  own=$(region_value "$1" SEND_TO) default=$(region_value "$1" NAMESPACE)
  if [ -n "$own" ] && [ "$2" = "${default:-demo/orders}" ]; then echo "$own"; else reachable_in "$2" "$1" "$3"; fi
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

# Prints a Bash script that creates the region's cluster records, tenants and namespaces. It can run repeatedly. `meridian join`
# is not used, because it replicates a namespace in every direction, which a topology with sendTo must never do.
provisioning_script() { # region
  local region=$1 other name members send_to deduplication start_at minutes megabytes targets quorum max_lag
  run() { printf '%q ' meridian "$@" && echo '>/dev/null'; }
  unless_found() { printf 'if ! ' && printf '%q ' meridian "$@" && echo '>/dev/null 2>&1; then'; }
  call() { printf '%q ' send_json "$@" && echo; }
  declare -f send_json
  for other in "${regions[@]}"; do
    are_linked "$region" "$other" || [ -n "$(indirect_peers "$region" "$other")" ] || continue
    unless_found clusters get "$other"
    call PUT "/admin/v2/clusters/$other" '{}'
    echo fi
    are_linked "$region" "$other" || continue
    # A record that has an address is kept.
    printf 'if [[ $(meridian clusters get %q) != *://* ]]; then\n' "$other"
    run clusters update "$other" --url-secure "https://$other-broker-1:8443" --listener mesh --tls-enable \
      --broker-url-secure "pulsar+ssl://$other-broker-1:6651,$other-broker-2:6651" --tls-trust-certs-filepath /certs/ca.crt \
      --tls-certs-filepath "/certs/$region.crt" --tls-key-filepath "/certs/$region.key" \
      --auth-plugin org.apache.pulsar.client.impl.auth.AuthenticationTls \
      --auth-parameters "tlsCertFile:/certs/$region.crt,tlsKeyFile:/certs/$region.key"
    echo fi
  done
  while read -r name members; do
    contains "$members" "$region" || continue
    unless_found tenants get "$name"
    run tenants create "$name"
    echo fi
    # shellcheck disable=SC2046
    run tenants update "$name" --allowed-clusters "$(joined "$(reachable "$region" "$members")" $(indirect_peers "$region" "$members"))"
  done < <(items tenant)
  while read -r name members send_to deduplication start_at minutes megabytes _; do
    contains "$members" "$region" || continue
    # The policies of an existing namespace are kept: a shorter retention would delete messages.
    unless_found namespaces policies "$name"
    [ "$start_at" != - ] || start_at=""
    run namespaces create "$name" --clusters "$region" ${start_at:+--replication-start-at "$start_at"}
    if [ "$deduplication" = true ]; then run namespaces set-deduplication "$name" --enable; fi
    if [ "$minutes" != - ]; then
      [ "$minutes" = -1 ] || minutes+=m
      [ "$megabytes" = -1 ] || megabytes+=M
      run namespaces set-retention "$name" --time="$minutes" --size="$megabytes"
    fi
    echo fi
    for other in ${members//,/ }; do
      # With relays, every neighbor needs access, and no other region does.
      if has_relays "$name"; then targets=$(reachable "$other" "$members"); else targets=$(destinations "$other" "$name" "$send_to"); fi
      if [ "$other" != "$region" ] && contains "$targets" "$region"; then
        run namespaces grant-permission "$name" --role "$other" --actions produce
      fi
    done
    targets=$(destinations "$region" "$name" "$send_to")
    read -r quorum max_lag <<<"$(values_of quorum "$name")"
    if [ "$quorum" = - ]; then run namespaces remove-replication-quorum "$name"; fi
    if has_relays "$name"; then call POST "/admin/v2/namespaces/$name/relay" "$(relay_policy "$members")"; fi
    run namespaces set-clusters "$name" --clusters "$targets"
    if [ "$(values_of relay "$name")" = false ]; then call DELETE "/admin/v2/namespaces/$name/relay" ""; fi
    # A region that only receives gets no quorum.
    if [ "${quorum:--}" != - ] && [ "$targets" != "$region" ]; then
      run namespaces set-replication-quorum "$name" --regions "$quorum" --max-lag "${max_lag}ms"
    fi
    local action size age
    read -r action size age <<<"$(values_of backlog-limit "$name")"
    size=${size#-} age=${age#-}
    case $action in
      -) run namespaces remove-replication-backlog-limit "$name" ;;
      ?*) run namespaces set-replication-backlog-limit "$name" --action "$action" ${size:+--size "$size"} ${age:+--age "$age"} ;;
    esac
    case $(values_of subscriptions "$name") in
      true) run namespaces set-replicate-subscriptions "$name" --enable ;;
      false) run namespaces set-replicate-subscriptions "$name" --disable ;;
    esac
    printf 'echo %q\n' "$region: namespace $name ready, replication clusters $targets"
  done < <(items namespace)
}

# Prints a Bash script that enables policy sync in the region, for the namespaces with syncPolicies. It calls the admin API
# directly, because `meridian replication enable` would also replicate them in every direction.
sync_script() { # region
  local name members sync peers
  while read -r name members _ _ _ _ _ sync; do
    peers=$(reachable_in "$name" "$1" "$members")
    if [ "$sync" = true ] && contains "$members" "$1" && [ "$peers" != "$1" ]; then
      declare -f send_json
      printf '%q ' send_json PUT "/meridian/v1/namespaces/$name/sync" "{\"regions\":[\"${peers//,/\",\"}\"]}"
      printf '\necho %q\n' "$1: policy sync enabled for $name"
    fi
  done < <(items namespace)
}

# Runs in the CLI's container, which has no curl.
send_json() { # method, path, body
  local response
  exec 3<>/dev/tcp/proxy/8080
  printf '%s %s HTTP/1.1\r\nHost: proxy\r\nConnection: close\r\nAuthorization: Bearer %s\r\n' "$1" "$2" "$(cat /certs/admin.token)" >&3
  printf 'Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' ${#3} "$3" >&3
  response=$(timeout 60 cat <&3)
  [[ $response == "HTTP/1.1 2"* ]] || { echo "$1 $2 failed: $response" >&2 && return 1; }
}

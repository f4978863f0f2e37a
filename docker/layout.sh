# Functions of site.sh that derive a site's addresses and its Compose file from the setting MEMBERS.
#
# A member such as bookie-2 is known by that name in the site's Docker network. On a site with several hosts it is listed as
# bookie-2@HOST, and the other members reach it at ports that it publishes there.
# shellcheck shell=bash disable=SC2154,SC2034

commas() { paste -sd , -; }

# Reads the ports once, because a process for each use would take seconds.
read_ports() {
  local name value
  for name in $(grep -oE '^(PORTS|[A-Z_0-9]*_TLS_PORT)\b' "$settings") PULSAR_TLS_PORT ADMIN_TLS_PORT; do
    value=$(setting "$name")
    [[ $value =~ ^([1-9][0-9]{0,4})?$ ]] || fail "invalid $name $(printf %q "$value"): expected a number"
    printf -v "saved_$name" %s "$value"
  done
}

set_ports() { # variable and default of the Pulsar port, and of the admin port
  local pulsar=saved_$1 admin=saved_$3
  m_PULSAR=${!1:-${!pulsar:-$2}} m_ADMIN=${!3:-${!admin:-$4}}
}

# Sets m_WORD for each @WORD@ of members.yaml. Clients use HOST, PULSAR and ADMIN; the site's members use the others.
describe() { # member
  local n=1 prefix=${PORTS-${saved_PORTS:-}} own=""
  if [[ $1 == *-* ]]; then n=${1#*-}; fi
  m_NAME=$1 m_NUMBER=$n m_HOST=$address m_ADDRESS=$1 m_BIND='${PUBLISH_ADDRESS:-127.0.0.1}' m_HTTP=8080 m_PULSAR=- m_ADMIN=-
  if [[ ,$layout =~ ,$1@([^,]+) ]]; then own=@ && m_HOST=${BASH_REMATCH[1]} m_ADDRESS=${BASH_REMATCH[1]}; fi
  case $1 in
    broker-*) set_ports "BROKER_${n}_TLS_PORT" $((6651 + 10 * n)) "BROKER_${n}_ADMIN_TLS_PORT" $((8443 + n)) ;;
    proxy*) set_ports PULSAR_TLS_PORT 6651 ADMIN_TLS_PORT 8443 ;;
  esac
  if [[ $1 == proxy-* ]]; then set_ports "PROXY_${n}_TLS_PORT" $((m_PULSAR + n - 1)) "PROXY_${n}_ADMIN_TLS_PORT" $((m_ADMIN - n + 1)); fi
  if [ "$m_ADMIN" != - ]; then m_PULSAR=$prefix$m_PULSAR m_ADMIN=$prefix$m_ADMIN; fi
  case ${1%-*}$own in
    etcd) m_PORT=2379 m_SECOND=2380 m_HTTP=2381 ;;
    etcd@) m_PORT=$prefix$((7300 + n)) m_SECOND=$prefix$((7310 + n)) m_HTTP=$prefix$((7320 + n)) ;;
    bookie) m_PORT=3181 m_HTTP=8000 ;;
    bookie@) m_PORT=$prefix$((7400 + n)) m_HTTP=$prefix$((7500 + n)) ;;
    broker) m_ADDRESS=$1.$region.internal m_PORT=6651 m_SECOND=6650 m_HTTPS=8443 ;;
    broker@) m_PORT=$prefix$((7330 + n)) m_SECOND=$prefix$((7340 + n)) m_HTTP=$prefix$((7350 + n)) m_HTTPS=$m_ADMIN ;;
    proxy@) m_HTTP=$prefix$((7360 + n)) ;;
  esac
}

# Prints a text for each member, with its @WORDS@ filled in.
fill() { # text, members...
  local member text word
  for member in "${@:2}"; do
    describe "$member"
    text=$1
    for word in "${!m_@}"; do text=${text//@${word#m_}@/${!word}}; done
    echo "$text"
  done
}

# shellcheck disable=SC2046
listed() { fill "$1" $(members "${2:-}") | commas; } # text, [kind]

host_of() { if [[ ,$layout =~ ,$1@([^,]+) ]]; then echo "${BASH_REMATCH[1]}"; else echo "$address"; fi; }

hosts() { { echo "$address" && tr , '\n' <<<"$layout" | sed -n 's/.*@//p'; } | awk '!seen[$0]++'; }

members_on() { # host, [kind]
  local member
  for member in $(members "${2:-}"); do
    if [[ ,$layout, == *",$member@$1,"* || ($1 == "$address" && ,$layout, == *",$member,"*) ]]; then echo "$member"; fi
  done
}

# The name by which the region knows a member.
registered_name() { if [[ $1 == broker-* && ,$layout == *,$1@* ]]; then fill @ADDRESS@:@HTTP@ "$1"; else echo "$1"; fi; }

print_services() {
  local kind member template after="" next
  for kind in "${kinds[@]}"; do
    template=$(sed -n "/^# ---- $kind/,/^$/{/^ *# /d;p;}" "$docker_dir/members.yaml") next=""
    template=${template//@AFTER@/$after}
    for member in $(members_on "$address" "$kind"); do
      if [[ ,$layout == *,$member@* ]]; then fill "${template//#+/  }" "$member"; else fill "$template" "$member"; fi
      # An added member must not change the other services, or `up` would restart them.
      if [[ ,$fixed_members, == *,$member,* ]]; then next+=" $member: { condition: service_healthy },"; fi
    done
    after=$next
  done
}

volumes_of() { # members...
  local member
  for member; do
    case $member in
      etcd-*) echo "$member" ;;
      bookie-*) printf '%s\n' {journal,ledgers}-"${member#*-}" ;;
      broker-*) echo "audit-${member#*-}" ;;
    esac
  done
}

# Prints the members' volumes that the operator has created with options, as for another disk.
placed_volumes() {
  # shellcheck disable=SC2046
  docker volume inspect -f '{{if .Options}}{{.Name}}{{end}}' $(volumes_of $(members) | sed "s/^/$(project "$region")_/") 2>/dev/null |
    grep . || true
}

# Compose 1.29 refuses every command if a volume of its own has other options than its file.
print_volumes() {
  local volume prefix placed
  prefix=$(project "$region")_ placed=$'\n'$(placed_volumes)$'\n'
  # shellcheck disable=SC2046
  for volume in $(volumes_of $(members)); do
    if [[ $placed == *$'\n'"$prefix$volume"$'\n'* ]]; then
      echo "  $volume: { external: true, name: \"$prefix$volume\" }"
    else
      echo "  $volume:"
    fi
  done
}

# Sets the variables that follow from the layout, and writes the Compose file of this host.
apply_layout() {
  local entry='((etcd-[1-3]|bookie-[1-9][0-9]?|broker-[1-9]|proxy(-[2-9])?)(@[A-Za-z0-9][A-Za-z0-9.-]*)?,)' kind proxies
  layout=$(setting MEMBERS "$fixed_members")
  [[ $layout, =~ ^$entry+$ && -z $(members | sort | uniq -d) ]] ||
    fail "invalid MEMBERS in $settings: expected each member once, as in $fixed_members"
  read_ports
  ETCD_URL=etcd:https://$(listed @ADDRESS@:@PORT@ etcd) ETCD_PEERS=$(listed @NAME@=https://@ADDRESS@:@SECOND@ etcd)
  ALL_PROXY_URLS=pulsar+ssl://$(listed @HOST@:@PULSAR@ proxy),https://$(listed @HOST@:@ADMIN@ proxy)
  PROXY_URLS=$(listed pulsar+ssl://@HOST@:@PULSAR@,https://@HOST@:@ADMIN@ proxy | cut -d , -f 1,2)
  proxies=$(members_on "$address" proxy | commas)
  CLI_ADMIN_URL=https://${proxies//,/:8443,}:8443 CLI_SERVICE_URL=pulsar+ssl://${proxies//,/:6651,}:6651
  if [ -z "$proxies" ]; then CLI_ADMIN_URL=https:${ALL_PROXY_URLS#*,https:} CLI_SERVICE_URL=${ALL_PROXY_URLS%,https:*}; fi
  MORE_CERT_NAMES=,$({ members && members broker | sed "s/$/.$region.internal/" && hosts | sed '/^[0-9.]*$/d'; } | commas)
  CERT_ADDRESSES=$(hosts | sed '/[^0-9.]/d' | commas)
  export ETCD_URL ETCD_PEERS {ALL_,}PROXY_URLS CLI_{ADMIN,SERVICE}_URL MORE_CERT_NAMES CERT_ADDRESSES
  metrics_targets=$(for kind in "${kinds[@]}"; do listed "$kind=@ADDRESS@:@HTTP@" "$kind"; done | commas)
  metrics_targets=${metrics_targets//.$region.internal:8080/:8080}
  SERVICES=$(print_services) VOLUMES=$(print_volumes) DOCKER=$docker_dir awk '
    NR == 1 { print "# site.sh generates this file from region.yaml and members.yaml." }
    /# ---- the fixed members/ { print ENVIRON[seen++ ? "VOLUMES" : "SERVICES"]; skips = 1 }
    (at = index($0, "\"ports/")) { $0 = substr($0, 1, at) ENVIRON["DOCKER"] "/" substr($0, at + 1) }
    !skips && !/^#/ { print }
    /# ---- end/ { skips = 0 }' "$docker_dir/region.yaml" | put_readable "$site_dir/compose.yaml"
}

# Replaces a member's entry in MEMBERS, adds it, or removes it.
set_entry() { # member, new entry or ""
  save MEMBERS "$(tr , '\n' <<<"$layout" | awk -F @ -v name="$1" -v new="$2" '
    $1 == name { $0 = new; new = "" } /./ { print } END { if (new) print new }' | commas)"
  apply_layout
}

print_members() {
  local member
  printf '%-10s %-24s %-7s %-6s %s\n' MEMBER HOST PULSAR ADMIN "HTTP, INSIDE THE SITE"
  for member in $(members); do
    describe "$member"
    printf '%-10s %-24s %-7s %-6s %s\n' "$member" "$m_HOST" "$m_PULSAR" "$m_ADMIN" "http://$m_ADDRESS:$m_HTTP"
  done
}

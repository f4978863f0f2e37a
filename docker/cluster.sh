# Functions that mesh.sh and site.sh use to run a cluster of region.yaml. The caller defines two functions:
#
#   project REGION               prints the name of the region's Compose project
#   compose REGION ARGUMENTS...  runs Compose for the region
#
# It also sets `image`, and calls choose_tools_image.
# shellcheck shell=bash

docker_dir=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# Seconds to wait for one group of containers to become healthy.
start_timeout=${START_TIMEOUT:-600}
# How long to wait until a member may be stopped.
stop_timeout=${STOP_TIMEOUT:-2m}
kinds=(etcd bookie broker proxy)
fixed_members=etcd-1,etcd-2,etcd-3,bookie-1,bookie-2,bookie-3,bookie-4,broker-1,broker-2,proxy
layout=$fixed_members

members() { # [kind]
  local kind entry
  for kind in ${1:-${kinds[*]}}; do
    for entry in ${layout//,/ }; do [[ $entry != "$kind"* ]] || echo "${entry%@*}"; done
  done
}

# A cluster on this host alone. site.sh redefines these functions.
hosts() { echo localhost; }
host_of() { hosts; }
members_on() { members "${2:-}"; }
is_reachable() { true; }
on() { "${@:2}"; }
registered_name() { echo "$1"; }

fail() { # message, [exit code]
  echo "$(basename "$0"): $1" >&2
  exit "${2:-1}"
}

# Prints the comment at the top of the script.
print_help() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

usage_error() { fail "$1"$'\n'"Run \`$0 --help\` for the commands." 64; }

# Sets `program` to the Compose command that is installed.
require_docker() {
  command -v docker >/dev/null || fail "docker is not installed"
  docker info >/dev/null 2>&1 || fail "cannot connect to the Docker daemon; start it, or check that this user may use it"
  program=(docker compose)
  docker compose version >/dev/null 2>&1 && return
  command -v docker-compose >/dev/null || fail "Docker Compose is not installed"
  program=(docker-compose)
}

check_region_name() {
  [[ $1 =~ ^[A-Za-z0-9]([A-Za-z0-9_.-]{0,43}[A-Za-z0-9])?$ ]] ||
    usage_error "invalid region name $(printf %q "$1"): expected up to 45 letters, digits, '-', '_' and '.', e.g. us-east"
  # A link's role is the name of its region.
  case $1 in admin | broker) usage_error "invalid region name $1: that is the name of a superuser role; choose another name" ;; esac
}

# Compose project names are lower case and have no dots.
project_suffix() { echo "$1" | tr 'A-Z.' 'a-z-'; }

# Prints the value of a variable in an env file, if the file exists.
env_value() { # file, variable
  local line value=""
  [ -f "$1" ] || return 0
  while IFS= read -r line || [ -n "$line" ]; do [[ $line != "$2="* ]] || value=${line#*=}; done <"$1"
  value=${value%% #*}
  [ -z "$value" ] || echo "${value//[$'\r'\"\']/}"
}

# Runs a command and shows its output only if it fails.
quietly() {
  local output
  output=$("$@" 2>&1) && return
  echo "$output" >&2
  return 1
}

container() { # region, service
  docker ps -aq -f "label=com.docker.compose.project=$(project "$1")" -f "label=com.docker.compose.service=$2" \
    -f label=com.docker.compose.oneoff=False
}

has_containers() { [ -n "$(docker ps -aq -f "label=com.docker.compose.project=$(project "$1")")" ]; }

is_running() { [ -n "$(docker ps -q -f "label=com.docker.compose.project=$(project "$1")" -f status=running)" ]; }

require_image() { # image
  docker image inspect "$1" >/dev/null 2>&1 && return
  if [[ $1 == */* ]] && docker pull "$1" >&2; then return; fi
  echo "building the image $1 from this repository, which compiles Meridian" >&2
  MERIDIAN_IMAGE=$1 REGION=build WAN_1=1 WAN_2=2 "${program[@]}" -f "$docker_dir/region.yaml" build \
    --build-arg MERIDIAN_COMMIT="$(git -C "$docker_dir" rev-parse --short=12 HEAD 2>/dev/null || true)" certs >&2
}

has_tools() { [ "$(docker inspect -f '{{index .Config.Labels "io.meridian.tools"}}' "$1" 2>/dev/null)" = 1 ]; } # image or container

# Sets the image of etcd, the CLI and the renewal. It follows Meridian's, except to an image that lacks etcd 3.5.
choose_tools_image() { # the previous choice
  if has_tools "$image"; then tools_image=$image; else tools_image=${1:-$image}; fi
  export TOOLS_IMAGE=$tools_image
}

require_tools() {
  has_tools "$tools_image" ||
    fail "this command needs the tools of 0.4.0 or later, which $tools_image lacks; build that image, and set MERIDIAN_IMAGE or TOOLS_IMAGE"
}

# Runs a script in the network of `region`, with etcd's address and a certificate for it. Its function `metadata` is
# `meridian metadata` of any release.
with_etcd() { # script, arguments...
  local id
  id=$(docker create --rm -i --no-healthcheck --log-driver none --network "$(project "$region")_region" \
    -e MERIDIAN_METADATA_STORE_URL="${ETCD_URL:-etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379}" \
    -eMERIDIAN_METADATA_{TRUST=/certs/inside/ca.crt,CERT=/certs/inside/proxy.crt,KEY=/certs/inside/proxy.key} \
    -v "$(project "$region")_proxy-certs:/certs:ro" --entrypoint sh "$tools_image" -ec '
      metadata() {
        meridian metadata "$@" --metadata-trust $MERIDIAN_METADATA_TRUST --metadata-cert $MERIDIAN_METADATA_CERT \
          --metadata-key $MERIDIAN_METADATA_KEY
      }
      '"$1" sh "${@:2}") || return
  # The network `region` has no route to other hosts.
  if [[ $layout == *@* ]]; then docker network connect bridge "$id"; fi
  docker start -ai "$id"
}

# Runs a command of the CLI that needs only etcd, and so works while the brokers are down.
with_store() { with_etcd 'exec meridian "$@"' "$@" </dev/null; }

# Runs a container's health check now. Docker runs it only every few seconds, which adds up over a start or a roll.
passes_check() { # container
  local word check=()
  while IFS= read -r word; do check+=("$word"); done <<<"$(docker inspect -f '{{join .Config.Healthcheck.Test "\n"}}' "$1")"
  docker exec "$1" timeout 12 "${check[@]:1}" >/dev/null 2>&1
}

# Waits until the services are healthy. A container that is unhealthy or restarts is given time to recover, because both happen
# on a busy host while etcd elects a leader.
await_healthy() { # region, services...
  local region=$1 deadline=$((SECONDS + start_timeout)) service id state
  for service in "${@:2}"; do
    id=$(container "$region" "$service")
    while state=$(docker inspect -f '{{.State.Health.Status}} {{.RestartCount}}' "$id") && [ "${state% *}" != healthy ]; do
      if passes_check "$id"; then break; fi
      if [ $SECONDS -ge $deadline ]; then
        docker logs --tail 20 "$id" >&2
        fail "$region: $service is not healthy after $start_timeout s and ${state#* } restarts; the end of its log is above"
      fi
      sleep 0.5
    done
  done
}

start_services() { # region, description, services...
  quietly compose "$1" up -d --no-deps "${@:3}" || fail "$1: failed to start $2; fix the cause above and run the command again"
  await_healthy "$1" "${@:3}"
  echo "$1: $2 ready"
}

issue_secrets() { # region, [once | force]
  quietly compose "$1" run --rm -T certs secrets "${2:-once}" || fail "$1: failed to issue certificates and tokens"
}

start_renewal() { quietly compose "$1" up -d --no-deps renewal || fail "$1: failed to start the certificate renewal service"; }

# Starts them on all hosts at once, because an etcd member is healthy only with a quorum.
start_kind() { # region, kind
  local host names job jobs=()
  for host in $(hosts); do
    names=$(members_on "$host" "$2" | xargs)
    [ -n "$names" ] && is_reachable "$host" || continue
    # shellcheck disable=SC2086
    on "$host" start_services "$1" "${names// /, }" $names &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job"; done
}

# Lets `doctor` miss a member that has never started. Proxies register only since 0.4.0.
expect_members() { # region
  local region=$1 proxies=0
  has_tools "$tools_image" || return 0
  if has_tools "$image"; then proxies=$(members proxy | grep -c .); fi
  quietly with_store members expect --bookies "$(members bookie | grep -c .)" --brokers "$(members broker | grep -c .)" --proxies "$proxies"
}

# Starts the containers that are not running, one layer at a time. Containers that are running with the same settings are kept.
start_cluster() { # region
  local kind
  start_renewal "$1"
  for kind in "${kinds[@]}"; do start_kind "$1" "$kind"; done
  expect_members "$1"
}

running_services() { # region
  docker ps --format '{{.Label "com.docker.compose.service"}}' -f status=running -f label=com.docker.compose.oneoff=False \
    -f "label=com.docker.compose.project=$(project "$1")"
}

remove_container() { # region, service
  local id
  id=$(container "$1" "$2")
  [ -z "$id" ] || { quietly docker stop "$id" && quietly docker rm -v "$id"; }
}

runs_tools() { has_tools "$(container "$1" "$2")"; } # region, service

require_ok_to_stop() { # region, member
  local region=$1 host running
  host=$(host_of "$2")
  is_reachable "$host" || return 0
  running=$(on "$host" running_services "$1")
  grep -qx "$2" <<<"$running" || return 0
  if [[ $2 == proxy* ]] && ! { has_tools "$image" && on "$host" runs_tools "$1" "$2"; }; then return; fi
  quietly with_store ok-to-stop "$(registered_name "$2")" --wait "$stop_timeout" ||
    fail "$1: $2 was not stopped, for the reason above; repair that, and run the command again"
}

check_settings() { # region
  local kind member check
  for kind in bookie broker proxy; do
    member=$(members_on "$(hosts | sed -n 1p)" $kind | sed -n 1p) check=(config check --role "$kind" --config "/etc/meridian/$kind.conf")
    if [ $kind = proxy ]; then
      has_tools "$image" || continue
      check=(proxy --check --metadata-store-url etcd://etcd-1:2379 --tls-{cert="/certs/proxy@$1.crt",key="/certs/proxy@$1.key",trust=/certs/ca.crt})
    fi
    [ -z "$member" ] || quietly compose "$1" run --rm --no-deps -T --entrypoint meridian "$member" "${check[@]}" </dev/null ||
      fail "$1: the $kind settings are invalid; nothing was restarted"
  done
}

recreate() { # region, service
  remove_container "$@"
  start_services "$1" "$2" "$2"
}

# Replaces one container at a time, and stops at the first that the region cannot spare or that does not become healthy.
# Members that are down come first, because the others may not stop until they are back.
roll_members() { # region, members...
  local region=$1 host member running down first=() rest=()
  running=$(for host in $(hosts); do on "$host" running_services "$1"; done)
  # Without a quorum, no member would become healthy on its own.
  if [ "$(grep -c ^etcd- <<<"$running")" -lt 2 ]; then start_kind "$1" etcd; fi
  down=$(with_store members list --down) || true
  for member in "${@:2}"; do
    if grep -qx "$member" <<<"$running" && ! grep -qxF "$(registered_name "$member")" <<<"$down"; then rest+=("$member"); else first+=("$member"); fi
  done
  for member in ${first[*]:-} ${rest[*]:-}; do
    require_ok_to_stop "$1" "$member"
    on "$(host_of "$member")" recreate "$1" "$member" >/dev/null
    echo "$1: $member replaced"
  done
}

# shellcheck disable=SC2046
roll_cluster() { # region
  local region=$1
  start_renewal "$1"
  roll_members "$1" $(members etcd)
  # Nothing else can start during a space alarm.
  quietly with_store etcd clear-alarm || fail "$1: etcd has an alarm; if it is full, raise ETCD_QUOTA_BYTES, and run the command again"
  roll_members "$1" $(members "bookie broker proxy")
  expect_members "$1"
  has_tools "$image" || ! with_store members list | grep "accepts revoked tokens" >&2 ||
    fail "$1 runs $image, which ignores its token revocations; see docs/guides/upgrade.md#roll-back"
}

all_services() { COMPOSE_PROFILES=tools,observability,object-store compose "$@"; }

remove_volumes() { # region
  local names name
  names=$(all_services "$1" config --volumes) || fail "$1: failed to list the volumes"
  for name in $names; do
    name=$(project "$1")_$name
    docker volume inspect "$name" >/dev/null 2>&1 || continue
    quietly docker volume rm "$name" || fail "$1: failed to remove the volume $name"
  done
}

remove_networks() { # region
  local name
  for name in $(docker network ls --format '{{.Name}}' -f "label=com.docker.compose.project=$(project "$1")"); do
    docker network rm "$name" >/dev/null 2>&1 ||
      echo "$1: kept the network $name, which Docker reports as in use; it holds no data, and can be removed after Docker restarts" >&2
  done
}

stop_cluster() { # region, flags of `down`...
  local output
  # The first attempt can race with Docker's cleanup of containers that have just exited.
  if ! all_services "$1" down "${@:2}" >/dev/null 2>&1 && ! output=$(all_services "$1" down "${@:2}" 2>&1); then
    if has_containers "$1" || [[ $output != *"has active endpoints"* ]]; then
      echo "$output" >&2
      fail "$1: failed to remove the containers"
    fi
    # Docker can miscount a network's endpoints until it restarts (moby/moby#42119). Compose then stops before the volumes.
    remove_networks "$1"
    case " ${*:2} " in *" -v "* | *" --volumes "*) remove_volumes "$1" ;; esac
  fi
  echo "$1: stopped"
}

# Runs a program with the volume that holds the CA and the token key.
with_authority() { # volume, image, program, arguments...
  docker volume inspect "$1" >/dev/null 2>&1 || fail "the volume $1 with the CA and the token key does not exist; run \`up\` first"
  docker run --rm --network none --no-healthcheck -v "$1:/authority:ro" --entrypoint "$3" "$2" "${@:4}"
}

create_token() { # volume, image, role, [lifetime]
  with_authority "$1" "$2" meridian tokens create --private-key /authority/tokens.private --subject="$3" --expiry-time="${4:-30d}"
}

# Runs the CLI in the region as its superuser. A terminal is attached only if there is one, so that output can be redirected.
run_cli() { # region, arguments...
  local terminal=-T
  if [ -t 0 ] && [ -t 1 ]; then terminal=""; fi
  compose "$1" run --rm $terminal meridian "${@:2}"
}

# Functions that mesh.sh and site.sh use to run a cluster of region.yaml. The caller defines two functions:
#
#   project REGION               prints the name of the region's Compose project
#   compose REGION ARGUMENTS...  runs Compose for the region
# shellcheck shell=bash

docker_dir=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# Seconds to wait for one group of containers to become healthy.
start_timeout=${START_TIMEOUT:-600}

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
  if [ -f "$1" ]; then sed -n "s/^$2=//p" "$1" | tr -d "\r\"'" | tail -n 1; fi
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

# Starts the containers that are not running, one layer at a time. Containers that are running with the same settings are kept.
start_cluster() { # region
  start_services "$1" "3 etcd members" etcd-{1,2,3}
  start_services "$1" "4 bookies" bookie-{1,2,3,4}
  start_services "$1" "2 brokers" broker-{1,2}
  quietly compose "$1" up -d --no-deps renewal || fail "$1: failed to start the certificate renewal service"
  start_services "$1" proxy proxy
}

# Replaces one container at a time, and stops at the first that does not become healthy.
roll_cluster() { # region
  local service
  for service in etcd-{1,2,3} bookie-{1,2,3,4} broker-{1,2} proxy renewal; do
    quietly compose "$1" rm --stop --force -v "$service"
    quietly compose "$1" up -d --no-deps "$service"
    [ "$service" = renewal ] || await_healthy "$1" "$service"
    echo "$1: $service replaced"
  done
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

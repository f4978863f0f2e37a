#!/usr/bin/env bash
# Tests the Compose files with real containers and PyPI's pulsar-client on the host.
#
# This script tests single-process regions: messages are replicated exactly once and in order while both regions run, after a
# restart, and after the source is killed under load. Tests/Compose tests clusters: docs/two-sites.md, mesh.sh and machine.yaml.
# Everything is removed afterwards, even if a test fails. With arguments, the script runs only pytest, with those arguments:
#
#   scripts/test-compose.sh Tests/Compose/test_two_sites.py
#
#   MERIDIAN_BIN     binary to package instead of compiling one in the image
#   MERIDIAN_IMAGE   existing image to test
#   PULSAR_HOME      an Apache Pulsar installation, which adds a Java application to the failovers
#   RUNTIME_IMAGE, SWIFT_IMAGE   base images (default: from the registry, or from docker/airgapped-base-images.sh)
#
# If Docker cannot be started, the script prints the reason and exits with 0. With CI set, it does so only if the kernel does not
# allow containers, and fails otherwise.
set -euo pipefail
cd "$(dirname "$0")/.."

skip() {
  echo "compose test skipped: $1"
  exit 0
}

fail() {
  echo "compose test: $1" >&2
  exit 1
}

unavailable() { # reason: something is missing that this machine could have
  if [ -n "${CI:-}" ]; then fail "$1"; fi
  skip "$1"
}

say() { echo "compose test, $SECONDS s: $1"; }

quietly() { # what, command...: shows the output of the command only if it fails
  local what=$1 log
  shift
  log=$(mktemp -p "$work")
  if ! "$@" >"$log" 2>&1; then
    tail -n 40 "$log" >&2
    fail "$what failed."
  fi
}

work=$(mktemp -d)
daemon=""
compose=()
own_image=""
machines=""
regions=(us eu us-east)

cleanup() {
  local status=$?
  trap - EXIT
  trap '' INT TERM
  # The test of machine.yaml removes its own containers, so it has to finish.
  if [ -n "$machines" ]; then wait "$machines" || true; fi
  if [ ${#compose[@]} -gt 0 ]; then
    for region in "${regions[@]}"; do
      if [ $status -ne 0 ] && docker inspect "meridian-$region" >/dev/null 2>&1; then
        echo "---- the last lines of region $region" >&2
        docker logs --tail 40 "meridian-$region" >&2 2>&1 || true
      fi
      docker rm -f -v "meridian-$region"{,-certificates} >/dev/null 2>&1 || true
      docker volume rm "$region"_{data,certs} >/dev/null 2>&1 || true
    done
    docker volume rm meridian-mesh-certs >/dev/null 2>&1 || true
    docker network rm meridian-mesh >/dev/null 2>&1 || true
  fi
  if [ -n "$own_image" ]; then docker image rm "$own_image" >/dev/null 2>&1 || true; fi
  if [ -n "$daemon" ]; then
    kill "$daemon" 2>/dev/null || true
    wait "$daemon" 2>/dev/null || true
  fi
  rm -rf "$work"
  exit $status
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# ---- Docker

can_install() { [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; }

install_package() {
  can_install || unavailable "$1 is not installed."
  scripts/setup.sh "$1" || unavailable "$1 is not installed, and installing it failed."
}

if ! docker info >/dev/null 2>&1; then
  [ "$(id -u)" -eq 0 ] || unavailable "no Docker daemon is reachable, and only root can start one."
  command -v unshare >/dev/null || install_package util-linux
  unshare --mount --net --pid --fork true || skip "this machine does not allow the namespaces that containers need."
  grep -Eq '^\S+ \S+ cgroup2? rw' /proc/mounts || skip "this machine has no writable cgroups, which containers need."
  # The command `docker` may be a client without an engine.
  if ! command -v dockerd >/dev/null || ! command -v docker >/dev/null; then install_package docker.io; fi
fi
if ! docker compose version >/dev/null 2>&1 && ! command -v docker-compose >/dev/null; then install_package docker-compose; fi

# Under systemd, installing the engine has also started it.
if ! docker info >/dev/null 2>&1; then
  # A terminal's Ctrl-C is for this script, which then stops the daemon when the containers are gone.
  setsid dockerd >"$work/dockerd.log" 2>&1 &
  daemon=$!
  for _ in $(seq 240); do
    docker info >/dev/null 2>&1 && break
    kill -0 "$daemon" 2>/dev/null || break
    sleep 0.5
  done
  if ! docker info >/dev/null 2>&1; then
    unavailable "the Docker daemon failed to start: $(tail -n 1 "$work/dockerd.log" | cut -c 1-300)"
  fi
fi

for region in "${regions[@]}"; do
  if docker inspect "meridian-$region" >/dev/null 2>&1 || docker volume inspect "${region}_data" >/dev/null 2>&1; then
    fail "region $region already exists (container meridian-$region or volume ${region}_data); remove it first."
  fi
done

# ---- the image

registry_has() { docker image inspect "$1" >/dev/null 2>&1 || timeout 60 docker pull -q "$1" >/dev/null 2>&1; }

base_images() { # runtime|all: sets RUNTIME_IMAGE and SWIFT_IMAGE
  if [ -n "${RUNTIME_IMAGE:-}" ] && { [ "$1" = runtime ] || [ -n "${SWIFT_IMAGE:-}" ]; }; then return; fi
  RUNTIME_IMAGE=${RUNTIME_IMAGE:-debian:bookworm-slim}
  SWIFT_IMAGE=${SWIFT_IMAGE:-swift:6.3-bookworm}
  if registry_has "$RUNTIME_IMAGE" && { [ "$1" = runtime ] || registry_has "$SWIFT_IMAGE"; }; then return; fi
  say "no registry is reachable; creating the base images"
  if ! command -v debootstrap >/dev/null && can_install; then scripts/setup.sh debootstrap; fi
  docker/airgapped-base-images.sh "$1" >"$work/base.log" 2>&1 ||
    unavailable "no registry is reachable, and creating the base images failed: $(tail -n 1 "$work/base.log" | cut -c 1-300)"
  RUNTIME_IMAGE=meridian-base/runtime
  SWIFT_IMAGE=meridian-base/build
}

# A binary of this host runs in the image only if both are of one release.
if [ -n "${MERIDIAN_BIN:-}" ] && ! (. /etc/os-release && [ "${VERSION_CODENAME:-}" = bookworm ]); then
  say "this host is not Debian 12, so MERIDIAN_BIN would not run in the image; compiling instead"
  MERIDIAN_BIN=""
fi

if [ -z "${MERIDIAN_IMAGE:-}" ]; then
  own_image=meridian:test-compose
  export MERIDIAN_IMAGE=$own_image DOCKER_BUILDKIT=${DOCKER_BUILDKIT:-}
  if [ -z "$DOCKER_BUILDKIT" ]; then
    # Newer clients want buildx unless told to do without.
    if docker buildx version >/dev/null 2>&1; then DOCKER_BUILDKIT=1; else DOCKER_BUILDKIT=0; fi
  fi
  if [ -n "${MERIDIAN_BIN:-}" ]; then
    [ -x "$MERIDIAN_BIN" ] || fail "MERIDIAN_BIN=$MERIDIAN_BIN is not an executable file."
    base_images runtime
    say "packaging $MERIDIAN_BIN"
    mkdir -p "$work/context/docker" "$work/context/meridian.libs"
    cp docker/{entrypoint,fetch-etcd,healthcheck,secrets}.sh "$work/context/docker/"
    strip --strip-debug -o "$work/context/meridian" "$MERIDIAN_BIN" 2>/dev/null ||
      cp "$MERIDIAN_BIN" "$work/context/meridian"
    # The Swift libraries that it is linked to, found beside the binary by its run path; Debian's are installed.
    ldd "$MERIDIAN_BIN" | awk '$3 ~ /\/usr\/lib\/swift\// { print $3 }' |
      xargs -r cp -L -t "$work/context/meridian.libs"
    if command -v swift >/dev/null; then
      backtrace=$(dirname "$(dirname "$(readlink -f "$(command -v swift)")")")/libexec/swift/linux/swift-backtrace-static
      if [ -f "$backtrace" ]; then cp "$backtrace" "$work/context/meridian.libs/"; fi
    fi
    quietly "building the image" docker build --network host -f docker/Dockerfile --target prebuilt -t "$MERIDIAN_IMAGE" \
      --build-arg RUNTIME_IMAGE="$RUNTIME_IMAGE" "$work/context"
  else
    base_images all
    say "compiling the image"
    quietly "building the image" docker build --network host -f docker/Dockerfile -t "$MERIDIAN_IMAGE" \
      --build-arg RUNTIME_IMAGE="$RUNTIME_IMAGE" --build-arg SWIFT_IMAGE="$SWIFT_IMAGE" \
      --build-arg MERIDIAN_COMMIT="$(git rev-parse --short=12 HEAD 2>/dev/null || true)" .
  fi
else
  export MERIDIAN_IMAGE
fi

# ---- pulsar-client

venv=.build/interop-venv
quietly "installing pulsar-client" scripts/venv.sh

export RUNTIME_IMAGE PYTHONPATH=$PWD/Tests/Interop
# The workstation of docs/two-sites.md needs a binary on the host.
if [ -z "${MERIDIAN_BIN:-}" ]; then
  container=$(docker create "$MERIDIAN_IMAGE")
  docker cp "$container:/opt/meridian" "$work/image" >/dev/null
  docker rm -v "$container" >/dev/null
  MERIDIAN_BIN=$work/image/meridian
fi
MERIDIAN_BIN=$(readlink -f "$MERIDIAN_BIN")
export MERIDIAN_BIN

if [ $# -gt 0 ]; then
  "$venv/bin/pytest" --durations=6 "$@"
  exit
fi

# It publishes no port and mostly waits, so it runs concurrently with the single-process regions.
"$venv/bin/pytest" -q Tests/Compose/test_machines.py >"$work/machines.log" 2>&1 &
machines=$!

# ---- single-process regions

wait_option=()
if docker compose version >/dev/null 2>&1; then
  compose=(docker compose)
  wait_option=(--wait)
else
  compose=(docker-compose)
fi

healthy() { # region...
  local region deadline=$((SECONDS + 300))
  for region in "$@"; do
    until [ "$(docker inspect -f '{{.State.Health.Status}}' "meridian-$region" 2>/dev/null)" = healthy ]; do
      [ $SECONDS -lt $deadline ] || fail "region $region did not become healthy."
      sleep 0.5
    done
  done
}

region_compose() { # region, arguments...: with the variables of docker/README.md
  local variables=("REGION=$1")
  if [ "$1" != us ]; then variables+=(MESH_EXISTS=true); fi
  # It runs before eu, on the same ports. Outgoing connections can occupy the ports of any higher digit.
  if [ "$1" = us-east ]; then variables+=(PORTS=2); fi
  env "${variables[@]}" "${compose[@]}" -p "$1" -f docker/compose.yaml "${@:2}" >"$work/compose.log" 2>&1 ||
    fail "$2 failed for region $1: $(cat "$work/compose.log")"
  if grep -i warn "$work/compose.log" >&2; then fail "$2 printed a warning for region $1."; fi
}

start() { # region
  say "starting region $1"
  region_compose "$1" up -d --no-build ${wait_option[@]+"${wait_option[@]}"}
}

start us
start us-east
healthy us-east
curl -fsS http://localhost:28080/admin/v2/clusters | grep -q us-east || fail "region us-east does not serve port 28080."
region_compose us-east down -v
start eu
healthy us eu

port() { [ "$1" = us ] && echo 1 || echo 2; }

# The command line inside a region's container.
meridian() { # region, command...
  local region=$1
  shift
  docker exec "meridian-$region" meridian "$@"
}

for region in us eu; do
  files=$(docker exec "meridian-$region" ls -A /certs | xargs)
  [ "$files" = "ca.crt $region.crt $region.key" ] || fail "region $region has unexpected files in /certs: $files"
done

say "joining us and eu"
quietly "joining us and eu" meridian us join us=http://meridian-us:18080 eu=http://meridian-eu:28080 \
  --namespace demo/orders
for region in us eu; do
  quietly "namespaces set-retention in $region" meridian $region namespaces set-retention demo/orders --time 1d --size 1G
  # A producer resends the messages that its region had not acknowledged when it was killed. They must be stored once.
  quietly "namespaces set-deduplication in $region" meridian $region namespaces set-deduplication demo/orders --enable
done

client() { timeout 180 "$venv/bin/python" scripts/compose_client.py "$@" || fail "${*: -4:1} of messages ${*: -3:1} to ${*: -2:1} failed in ${*: -1}."; }
check() { # action, region, from, through
  client --url "pulsar://localhost:$(port "$2")6650" "$1" "$3" "$4" "$2"
}

say "500 messages from us to eu, 200 from eu to us"
check subscribe eu 0 0
check subscribe us 0 0
check produce us 0 500
check consume eu 0 500
check produce eu 0 200
check consume us 0 200

lasts() { # days: whether the certificate that eu serves is valid for that many days
  { openssl s_client -connect localhost:26651 </dev/null 2>/dev/null || true; } |
    openssl x509 -noout -checkend $(($1 * 86400)) >/dev/null 2>&1
}

say "the certificate of eu is about to expire and is renewed while eu runs"
quietly "issuing a certificate for five days" docker exec meridian-eu-certificates \
  meridian certs issue eu --dir /authority --output /certs --dns meridian-eu --dns localhost --days 5
deadline=$((SECONDS + 60))
while lasts 30; do
  [ $SECONDS -lt $deadline ] || fail "region eu did not reload its certificate."
  sleep 0.5
done
docker restart meridian-eu-certificates >/dev/null
until lasts 30; do
  [ $SECONDS -lt $deadline ] || fail "the certificate of region eu was not renewed."
  sleep 0.5
done

say "300 messages while region eu is stopped"
begin=$SECONDS
docker stop -t 30 meridian-eu >/dev/null
[ $((SECONDS - begin)) -lt 20 ] || fail "region eu took $((SECONDS - begin)) s to stop at SIGTERM."
state=$(docker inspect -f '{{.State.ExitCode}}' meridian-eu)
[ "$state" = 0 ] || fail "region eu ended with status $state at SIGTERM."
check produce us 500 800
docker start meridian-eu >/dev/null
healthy eu
check consume eu 500 800

say "region us, the source, is killed under load and started again; 1000 more messages"
client --url "pulsar://localhost:16650" --rate 500 --half "$work/half" produce 800 1800 us &
producing=$!
until [ -e "$work/half" ]; do
  kill -0 $producing 2>/dev/null || fail "producing in us ended before half of the messages were acknowledged."
  sleep 0.05
done
docker kill -s KILL meridian-us >/dev/null
kill -0 $producing 2>/dev/null || fail "producing in us had ended when us was killed; there was no load."
docker start meridian-us >/dev/null
healthy us
wait $producing || fail "producing in us did not go on after us was killed."
check consume eu 800 1800

say "reading all messages in eu again"
check audit eu 0 1800
deadline=$((SECONDS + 30))
until meridian us lag --ascii --no-color --admin-url http://meridian-us:18080 --admin-url http://meridian-eu:28080 \
  >"$work/lag" 2>&1; do
  [ $SECONDS -lt $deadline ] || { cat "$work/lag" >&2; fail "meridian lag did not report healthy links."; }
  sleep 0.5
done
cat "$work/lag"
meridian us topics stats persistent://demo/orders/from-us >/dev/null || fail "topics stats failed in us."
quietly "meridian doctor in us" meridian us doctor --admin-url http://meridian-us:18080 --admin-url http://meridian-eu:28080
quietly "meridian doctor on the host" "$MERIDIAN_BIN" doctor --admin-url http://localhost:18080 --admin-url http://localhost:28080
region_compose eu down -v
region_compose us down -v
if docker network inspect meridian-mesh >/dev/null 2>&1; then fail "down -v left the network meridian-mesh."; fi
say "passed: 2000 messages were replicated, each exactly once and in order"

# ---- clusters

say "a region on three machines"
status=0
wait "$machines" || status=$?
machines=""
cat "$work/machines.log"
[ $status -eq 0 ] || fail "the test of machine.yaml failed."

say "two sites, and a mesh of clusters"
"$venv/bin/pytest" --durations=6 --ignore Tests/Compose/test_machines.py Tests/Compose
say "all passed"

# Functions of site.sh that stop a site or one of its hosts. The brokers stop first: the last one hands the namespaces over, for
# which it needs the bookies and etcd, and its clients need the proxies.
# shellcheck shell=bash disable=SC2154

# Prints the IDs of this host's containers whose service matches a regular expression.
containers_of() { # expression, options of `docker ps`...
  docker ps "${@:2}" --format '{{.ID}} {{.Label "com.docker.compose.service"}}' -f label=com.docker.compose.oneoff=False \
    -f "label=com.docker.compose.project=$(project "$region")" | awk -v wanted="$1" '$2 ~ wanted { print $1 }'
}

# Stops this host's brokers together, and prints what they have logged about the handover, in either log format.
stop_brokers() {
  local ids id since
  ids=$(containers_of ^broker-) since=$(date +%s)
  [ -n "$ids" ] || return 0
  # Tells the caller that there were brokers.
  echo stopping
  # shellcheck disable=SC2086
  quietly docker stop $ids || return
  for id in $ids; do docker logs --timestamps --since "$since" "$id" 2>&1; done | sort | sed -nE '
    s/.* namespace=([^ ]+) outcome=(.*) \[FailoverService\] handover before stopping$/\1 \2/p
    s/.*"message":"handover before stopping","namespace":"([^"]+)","outcome":"(.*)","process":.*/\1 \2/p'
}

# A failure here never keeps the site from stopping.
hand_over() { # hosts...
  local host outcomes
  outcomes=$(for host; do if is_reachable "$host"; then on "$host" stop_brokers || true; fi; done)
  if [[ -z $outcomes && $# -eq $(hosts | wc -l) && -n $(containers_of ^proxy) ]]; then
    echo "$region: nothing handed over: no broker is running"
  fi
  # A broker that takes over from one that has failed to hand over tries again, with little time left.
  awk -v region="$region" '
    NF > 1 && (!($1 in lines) || $2 == "handed") { lines[$1] = $0 }
    END { for (namespace in lines) print region ": " lines[namespace] }' <<<"$outcomes" | sort
}

# `site.sh stop`. It needs no other host, and keeps the containers.
stop_containers() {
  local layer ids
  hand_over "$address"
  # Bookies and proxies deregister in etcd.
  for layer in '^(bookie|proxy)' .; do
    ids=$(containers_of "$layer")
    # shellcheck disable=SC2086
    [ -z "$ids" ] || quietly docker stop $ids || fail "$region: failed to stop the containers on $address"
  done
  echo "$region: stopped on $address"
}

# `site.sh start`. It does not wait for health, because the site's other hosts may boot later.
resume_containers() {
  local layer ids
  # Docker starts them in this order. A process that still misses etcd is restarted.
  ids=$(for layer in ^etcd ^bookie ^broker .; do containers_of $layer --all; done | awk '!seen[$0]++')
  [ -n "$ids" ] || { echo "$region: no containers to start on $address; \`$0 up\` creates them" && return; }
  # shellcheck disable=SC2086
  quietly docker start $ids || fail "$region: failed to start the containers on $address"
  echo "$region: containers started on $address; check the site with \`meridian doctor --context $region\`"
}

# Scripts do not wait.
warn_of_deletion() {
  [ -t 0 ] || [ -t 2 ] || return 0
  local data="all messages, subscriptions, policies and audit logs"
  if is_witness; then data="its votes"; fi
  trap 'echo >&2 && fail "$region: nothing was stopped or deleted" 130' INT
  cat >&2 <<WARNING
This permanently deletes $region on $(hosts | xargs):
  - $data
  - its CA and its token key
  - its settings and credentials in $site_dir
Press Ctrl-C within 10 seconds to keep it.
WARNING
  sleep 10
  trap - INT
}

stop_site() { # flags of `down`...
  local host order
  if [ $# -gt 0 ]; then require_all_hosts; else survey_hosts; fi
  [ $# -eq 0 ] || warn_of_deletion
  # shellcheck disable=SC2207
  order=($(hosts | tail -n +2) "$address")
  hand_over "${order[@]}"
  for host in "${order[@]}"; do
    if is_reachable "$host"; then on "$host" stop_host "$@"; fi
  done
  [ -z "$unreachable" ] || fail "failed to reach$unreachable, whose containers may still run"
}

stop_host() { # flags of `down`...
  local volume placed=""
  [ $# -eq 0 ] || is_witness || placed=$(placed_volumes)
  [ -z "$placed" ] || stop_cluster "$region" >/dev/null
  # Removing such a volume leaves its files on their disk.
  for volume in $placed; do
    if ! { docker image inspect "$image" >/dev/null && empty_volume "$volume"; }; then
      echo "warning: failed to empty the volume $volume, so its files stay on their disk" >&2
    fi
    quietly docker volume rm "$volume"
  done
  stop_cluster "$region" "$@"
  [ $# -gt 0 ] || return 0
  # Removed members can have left volumes.
  docker volume ls -q -f "label=com.docker.compose.project=$(project "$region")" | xargs -r docker volume rm >/dev/null
  rm -rf "$settings" "$site_dir"/{broker-metrics,restored-broker,restored-bookie}.conf "$site_dir"/{credentials,prometheus,compose.yaml}
  rm -f "$site_dir"/{broker,bookie,proxy,witness}.env
  echo "$region: data, keys and settings deleted"
}

#!/bin/sh
# Injects faults into the region whose Compose project is PROJECT. The `chaos` service of region.yaml runs this script.
#
#   stop|kill|start|pause|unpause SERVICE...
#   cut|heal WAN        disconnects the brokers from the network meridian-wan-WAN, or reconnects them
set -eu

# In a container, the default is that container's project.
PROJECT=${PROJECT:-$(docker inspect -f '{{index .Config.Labels "com.docker.compose.project"}}' "$(cat /etc/hostname)")}

container() {
  docker ps -aq -f "label=com.docker.compose.project=$PROJECT" -f "label=com.docker.compose.service=$1" | grep . ||
    { echo "project $PROJECT has no container for the service $1" >&2 && exit 1; }
}

verb=${1:-}
[ $# -ge 2 ] && shift || verb=help
case $verb in
  stop | kill | start | pause | unpause)
    for service; do
      id=$(container "$service")
      docker "$verb" "$id"
    done
    ;;
  cut | heal)
    for broker in broker-1 broker-2; do
      id=$(container $broker)
      if [ "$verb" = cut ]; then
        docker network disconnect "meridian-wan-$1" "$id"
      else
        docker network connect --alias "$REGION-$broker" --alias "$REGION-brokers" "meridian-wan-$1" "$id"
      fi
    done
    ;;
  *) sed -n '4,5s/^# *//p' "$0" >&2 && exit 64 ;;
esac

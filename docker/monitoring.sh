# Functions that mesh.sh and site.sh use to let one Prometheus scrape several regions. See docs/guides/monitoring.md.
# shellcheck shell=bash disable=SC2154

# Each process as JOB=ADDRESS. All but the brokers are scraped from other regions through the brokers' metrics gateway.
fixed_targets=$(echo broker=broker-{1,2}:8080 bookie=bookie-{1,2,3,4}:8000 etcd=etcd-{1,2,3}:2381 proxy=proxy:8080 | tr ' ' ,)
metrics_targets=$fixed_targets

targets_of() { tr , '\n' <<<"$metrics_targets" | sed -nE "s/^($1)=//p"; } # jobs, separated by |

# Replaces a file with standard input. Containers run as other users, so only the parent directories can keep it private.
put_readable() { cat >"$1.$$" && chmod 644 "$1.$$" && mv "$1.$$" "$1"; }

# Writes a broker configuration with the metrics gateway, in which metrics require an observer, such as the role `monitor`.
write_shared_metrics_config() { # value of BROKER_CONFIG, file to write
  local source=$1 text
  [[ $source == /* ]] || source=$docker_dir/$source
  grep -qsE '^[A-Za-z_]+ *=' "$source" || fail "$source is not a readable broker configuration with key=value lines"
  text=$(awk -F = -v targets="$(targets_of 'bookie|etcd|proxy' | sed 's|^|http://|' | xargs)" '
    function merged(list, more,    items, count, i) {
      count = split(more, items, " ")
      for (i = 1; i <= count; i++) if (!index("," list ",", "," items[i] ",")) list = list (list == "" ? "" : ",") items[i]
      return list
    }
    { key = $1; gsub(/[ \t]/, "", key) }
    key ~ /^(observerRoles|metricsGatewayTargets|(authenticate|authorize)MetricsEndpoint)$/ {
      sub(/^[^=]*=[ \t]*/, ""); sub(/[ \t\r]+$/, ""); old[key] = $0
      next
    }
    { print }
    END {
      print "authenticateMetricsEndpoint=true\nauthorizeMetricsEndpoint=true"
      print "observerRoles=" merged(old["observerRoles"], "monitor")
      print "metricsGatewayTargets=" merged(old["metricsGatewayTargets"], targets)
    }' "$source")
  # In place, because a running broker may have the file mounted.
  if [ ! -f "$2" ] || [ "$text" != "$(cat "$2")" ]; then printf '%s\n' "$text" >"$2"; fi
  chmod a+r "$2"
}

# Prints the job for another region. REGION.site has its addresses, REGION.crt its CA and REGION.token a token that it accepts.
region_job() { # directory, region
  local site=$1/$2.site job target gateway number=0 metrics_targets
  gateway=$(env_value "$site" GATEWAY) metrics_targets=$(env_value "$site" TARGETS)
  metrics_targets=${metrics_targets:-$fixed_targets}
  cat <<JOB
  - job_name: "region-$2"
    scheme: https
    tls_config: { ca_file: "$2.crt", server_name: "$(env_value "$site" SERVER_NAME)" }
    authorization: { credentials_file: "$2.token" }
    relabel_configs:
      - { target_label: cluster, replacement: "$2" }
      - { source_labels: [instance], target_label: kubernetes_pod_name }
    metric_relabel_configs: [{ action: labeldrop, regex: exported_cluster }]
    static_configs:
JOB
  for target in $(env_value "$site" BROKERS | tr , ' '); do
    echo "      - { targets: [\"$target\"], labels: { job: broker, instance: \"broker-$((++number)):8080\", scrape: remote } }"
  done
  for job in bookie etcd proxy; do
    for target in $(targets_of $job); do
      echo "      - { targets: [\"$gateway\"], labels: { job: $job, instance: \"$target\", scrape: gateway,"
      echo "          __metrics_path__: /meridian/v1/metrics, __param_target: \"$target\" } }"
    done
  done
}

# Writes config.yaml: prometheus.yml with this region's name and token, and a job for each other region. Prometheus has one CA
# and one token per job, so target files are not enough.
write_prometheus_config() { # directory that is mounted as peers/, region, URL of the runbook
  local line site quote="'"
  mkdir -p "$1"
  chmod a+rX "$1"
  sed -e 's|alerts\.yml|../&|; s|\[peers/\*\.yml\]|["*.yml"]|' -e "s|cluster: \"\"|cluster: \"$2\"|" \
    "$docker_dir/observability/prometheus/prometheus.yml" | while IFS= read -r line || [ -n "$line" ]; do
    if [[ $line =~ targets:\ \[\"([a-z]+) ]]; then line="      - targets: [$(targets_of "${BASH_REMATCH[1]}" | sed 's/.*/"&"/' | paste -sd , -)]"; fi
    printf '%s\n' "$line"
    case $line in
      global:) if [ -n "$3" ]; then echo "  external_labels: { runbook: '${3//$quote/%27}' }"; fi ;;
      "  - job_name: broker") if [ -f "$1/$2.token" ]; then echo "    authorization: { credentials_file: \"$2.token\" }"; fi ;;
      scrape_configs:)
        for site in "$1"/*.site; do
          if [ -f "$site" ]; then region_job "$1" "$(basename "$site" .site)"; fi
        done
        ;;
    esac
  done | put_readable "$1/config.yaml"
}

# Applies a new configuration and new CA certificates, if the region has a Prometheus.
restart_prometheus() { # region
  [ -z "$(container "$1" prometheus)" ] || COMPOSE_PROFILES=observability quietly compose "$1" up -d --no-deps --force-recreate prometheus
}

# Functions of site.sh that add, remove and replace members. `meridian` decides whether each step is safe.
# shellcheck shell=bash disable=SC2154

rejoin_hint="Repeat \`meridian join\` with all sites, so that their links know the brokers' addresses."

require_member() { members | grep -xF -- "$1" >/dev/null || usage_error "unknown member $(printf %q "$1"): the members are $(members | xargs)"; }

require_host() { hosts | grep -xF -- "$1" >/dev/null || usage_error "unknown host $(printf %q "$1"): the hosts are $(hosts | xargs)"; }

free_name() { # kind
  local number name most=9
  if [ "$1" = bookie ]; then most=99; fi
  for number in $(seq $most); do
    name=$1-$number && name=${name/proxy-1/proxy}
    [[ ,$layout, == *,"$name"[,@]* ]] || { echo "$name" && return; }
  done
  fail "a site has at most $most members of the kind $1"
}

# Brings the certificates, the monitoring and the other hosts in line with MEMBERS.
publish_layout() {
  issue_secrets "$region"
  start_renewal "$region"
  if [ -f "$site_dir/broker-metrics.conf" ]; then write_shared_metrics_config "$site_dir"/broker-metrics.conf{,}; fi
  configure_prometheus
  restart_prometheus "$region"
  share_site
}

# Restarts the members whose addresses of etcd or of the proxies are out of date.
update_members() { # [kind]
  local member
  for member in $(members "${1:-}"); do
    is_reachable "$(host_of "$member")" || continue
    require_ok_to_stop "$region" "$member"
    on "$(host_of "$member")" start_services "$region" "$member" "$member"
  done
}

# Runs a function on a member's host, unless that host is lost.
if_reachable() { if is_reachable "$(host_of "$2")"; then on "$(host_of "$2")" "$1" "$region" "$2"; fi; } # function, member

empty_volume() { docker run --rm --network none --no-healthcheck -u 0 -v "$1:/data" --entrypoint find "$image" /data -mindepth 1 -delete; }

# A broker's audit log is kept. A volume that the operator has put on another disk is emptied, and stays there.
erase_member() { # region, member
  local volume
  [[ $2 != broker-* ]] || return 0
  for volume in $(volumes_of "$2"); do
    volume=$(project "$1")_$volume
    case $(docker volume inspect -f '{{len .Options}}' "$volume" 2>/dev/null) in
      "") ;;
      0) quietly docker volume rm "$volume" ;;
      *) empty_volume "$volume" ;;
    esac
  done
}

# A process that was killed stays registered until its session expires.
after_expiry() {
  local deadline=$((SECONDS + 30))
  while [ $SECONDS -lt $deadline ]; do
    if "$@" >/dev/null 2>&1; then return; fi
    sleep 2
  done
  quietly "$@"
}

forget() { after_expiry with_store members remove "$1"; }

add_member() { # kind, host
  local member
  require_host "$2"
  is_reachable "$2" || fail "failed to reach $2 over SSH"
  member=$(free_name "$1")
  if [[ $layout == *@* ]]; then set_entry "$member" "$member@$2"; else set_entry "$member" "$member"; fi
  echo "$region: adding $member; if this fails, finish with \`$0 roll\` or undo it with \`$0 remove $member\`"
  publish_layout
  on "$2" start_services "$region" "$member" "$member"
  expect_members "$region"
  if [ "$1" = proxy ]; then update_members broker; fi
  if [ "$1" != bookie ]; then print_next_steps; fi
}

remove_member() { # member
  local kind=${1%-*} name
  [ "$kind" != etcd ] || fail "a site always has three etcd members; use \`$0 replace $1\`"
  [ "$(members "$kind" | wc -l)" -gt 1 ] || fail "$1 is the site's last $kind; add another first"
  name=$(registered_name "$1")
  if [ "$kind" = bookie ]; then run_cli "$region" ledgers drain "$1"; else require_ok_to_stop "$region" "$1"; fi
  if_reachable remove_container "$1"
  if [ "$kind" = bookie ]; then quietly run_cli "$region" ledgers drain "$1" --stopped; else forget "$name"; fi
  if_reachable erase_member "$1"
  set_entry "$1" ""
  expect_members "$region"
  publish_layout
  if [ "$kind" = proxy ]; then update_members broker; fi
  echo "$region: $1 removed"
  if [ "$kind" = broker ]; then echo "$rejoin_hint"; fi
}

replace_member() { # member, [new host]
  local kept="the data of $1 was kept; start it again with \`$0 up\`"
  is_reachable "${2:-$(host_of "$1")}" || fail "failed to reach the host of $1 over SSH; see \`$0 replace host\`"
  require_ok_to_stop "$region" "$1"
  if_reachable remove_container "$1"
  case $1 in
    # This read needs a quorum without the member, which then rejoins by itself.
    etcd-*) after_expiry with_store members list || fail "$kept" ;;
    bookie-*) after_expiry run_cli "$region" bookie replace "$1" --confirm "$1" || fail "$kept" ;;
    *) forget "$(registered_name "$1")" ;;
  esac
  if_reachable erase_member "$1"
  if [ $# -eq 2 ] && [[ ,$layout, != *",$1@$2,"* ]]; then
    set_entry "$1" "$1@$2"
    [ "$2" = "$address" ] || publish_layout
  fi
  on "$(host_of "$1")" start_services "$region" "$1" "$1"
}

# `site.sh add`, `remove` and `replace`.
change_members() {
  case "$1 ${2:-} $#" in
    "add host 2") usage_error "add host expects addresses, e.g. add host us2.example.com us3.example.com" ;;
    "add host "*) add_hosts "${@:3}" ;;
    "add bookie "[23] | "add broker "[23] | "add proxy "[23]) add_member "$2" "${3:-$address}" ;;
    "add "*) usage_error "add expects bookie, broker or proxy and optionally a host, or host and its address" ;;
    "replace host "[34]) replace_host "${@:3}" ;;
    *" 2")
      require_member "$2"
      "$1_member" "$2"
      ;;
    *) usage_error "$1 expects one member, e.g. $1 bookie-2" ;;
  esac
  expect_members "$region"
}

# shellcheck disable=SC2046
roll_etcd() { roll_members "$region" $(members etcd); }

upgrade_etcd() { # backup file
  require_all_hosts
  quietly with_store ok-to-stop --each etcd --wait "$stop_timeout" || fail "etcd is upgraded only while all its members are healthy"
  back_up "$1"
  save ETCD_UPGRADE true
  share_site
  roll_etcd
  with_store etcd members
}

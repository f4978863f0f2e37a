# Functions of site.sh for a site on several hosts. Each host has the same scripts, settings and keys at the same paths, so it
# renews its own certificates, and the site can be operated from any host.
# shellcheck shell=bash disable=SC2154

over_ssh() { ssh -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=10 "$1" "$(printf '%q ' "${@:2}")"; } # host, command...

# Runs a function of these scripts on a host, with standard input.
pipe_to() { # host, function, arguments...
  over_ssh "$1" env SITE_DIR="$site_dir" START_TIMEOUT="$start_timeout" "$docker_dir/site.sh" on-this-host "${@:2}"
}

on() { if [ "$1" = "$address" ]; then "${@:2}"; else pipe_to "$@" </dev/null; fi; } # host, function, arguments...

is_reachable() { [[ $1 == "$address" || " ${unreachable:-} " != *" $1 "* ]]; }

# Sets `unreachable`. A host that was down during a change must not undo it, so each change raises REVISION.
survey_hosts() {
  local host theirs
  unreachable=""
  if [[ $layout == *@* && ,$layout, =~ ,[^,@]+, ]] && ! docker volume inspect "$(project "$region")_etcd-1" >/dev/null 2>&1; then
    fail "\`add host\` is unfinished; repeat it on the host where it was started"
  fi
  for host in $(hosts | tail -n +2); do
    # shellcheck disable=SC2016
    if ! theirs=$(over_ssh "$host" sh -c '[ ! -f "$0" ] || sed -n s/^REVISION=//p "$0"' "$settings" </dev/null); then
      unreachable+=" $host"
    elif [ "${theirs:-0}" -gt "$(setting REVISION 0)" ]; then
      fail "$host has newer settings and keys than this host; run \`$0 up\` there first"
    fi
  done
}

require_all_hosts() {
  survey_hosts
  [ -z "$unreachable" ] || fail "failed to reach$unreachable over SSH; bring it back, or run \`$0 replace host OLD NEW\`"
}

send_site() { # host
  local name file files=("$docker_dir" "$site_dir")
  for name in "$image" "$tools_image"; do
    [ "$(over_ssh "$1" docker images -q "$name" </dev/null)" = "$(docker images -q "$name")" ] ||
      docker save "$name" | over_ssh "$1" docker load -q >/dev/null || return
  done
  for name in BROKER_CONFIG BOOKIE_CONFIG; do
    file=$(configuration_file $name)
    if [ -n "$file" ]; then files+=("$file"); fi
  done
  over_ssh "$1" rm -f "$site_dir"/{broker,bookie,proxy}.env </dev/null &&
    tar -chP --hard-dereference --exclude=.generated --exclude=site.env "${files[@]}" | over_ssh "$1" tar -xpP --no-same-owner &&
    sed -E "/^REVISION=/d; s/^((ADVERTISED|PUBLISH)_ADDRESS)=$address$/\1=$1/" "$settings" | over_ssh "$1" tee "$settings" >/dev/null &&
    with_keys flock /authority/.lock tar -cC / --exclude=.lock authority secrets cluster </dev/null |
    pipe_to "$1" receive_keys "$(setting REVISION)"
}

# Replaces each file atomically, because servers reload them. Retired keys are deleted.
receive_keys() { # revision
  create_volumes </dev/null
  # shellcheck disable=SC2016
  with_keys flock /authority/.lock sh -ec '
    umask 077 && tar -xp && test -s authority/ca.crt
    find . -type f | while read -r file; do
      cmp -s "$file" "/$file" || { mkdir -p "/${file%/*}"; cp -p "$file" "/$file.new"; mv "/$file.new" "/$file"; }
    done
    find /authority /secrets -depth ! -name .lock | while read -r file; do [ -e ".$file" ] || rm -r "$file"; done'
  start_renewal "$region"
  save REVISION "$1"
}

# Copies the images, scripts, settings and keys to the other hosts that are reachable.
share_site() {
  local host
  [[ $layout == *@* ]] || return 0
  survey_hosts
  [ $((2 * $(wc -w <<<"$unreachable"))) -le "$(hosts | wc -l)" ] ||
    fail "failed to reach most hosts over SSH ($unreachable ), so this host's settings may be out of date"
  save REVISION $(($(setting REVISION 0) + 1))
  for host in $(hosts | tail -n +2); do
    if ! is_reachable "$host"; then
      echo "warning: $host is unreachable and keeps its old settings and keys; when it is back, run \`$0 up\` here" >&2
    else
      send_site "$host" || fail "failed to copy the site to $host; fix the cause above and run the command again"
    fi
  done
}

distribute_secrets() { share_site && { [ -z "${unreachable:-}" ] || fail "the keys have not reached$unreachable"; }; }

check_new_host() { # address
  check_address "$1"
  over_ssh "$1" docker info </dev/null >/dev/null || fail "failed to run docker on $1; \`ssh $1 docker info\` must work without a prompt"
  hosts | grep -xF "$1" >/dev/null || over_ssh "$1" test ! -e "$settings" </dev/null ||
    fail "$1 already has a site in $site_dir; use an empty host"
}

add_hosts() { # addresses...
  local host kind member
  case $(setting PUBLISH_ADDRESS) in
    0.0.0.0 | "$address") ;;
    *) fail "a site on several hosts needs PUBLISH_ADDRESS=0.0.0.0 or $address" ;;
  esac
  for host; do check_new_host "$host"; done
  require_all_hosts
  with_store ok-to-stop --each etcd bookie broker --wait "$stop_timeout" >/dev/null || fail "repair the site first; see \`$0 meridian doctor\`"
  # Until their restart, this lets the members reach those that already use their host's address.
  for member in $(members etcd) $(members bookie); do
    [[ ,$layout == *,$member@* ]] || docker network connect bridge "$(container "$region" "$member")" 2>/dev/null || true
  done
  for host; do
    for kind in bookie broker proxy; do
      [ -n "$(members_on "$host" $kind)" ] || { member=$(free_name $kind) && set_entry "$member" "$member@$host"; }
    done
  done
  publish_layout
  # Other hosts can join etcd only when no member has an internal name any more.
  for member in $(members etcd); do [[ ,$layout == *,$member@* ]] || replace_member "$member" "$address"; done
  for host; do
    member=$(listed '@HOST@ @NAME@' etcd | tr , '\n' | awk 'seen[$1]++ && !found++ { print $2 }')
    if [ -n "$member" ] && [ -z "$(members_on "$host" etcd)" ]; then replace_member "$member" "$host"; fi
  done
  for member in $(members bookie) $(members_on "$address" "broker proxy"); do
    require_ok_to_stop "$region" "$member"
    [[ ,$layout == *,$member@* ]] || set_entry "$member" "$member@$address"
    on "$(host_of "$member")" start_services "$region" "$member" "$member"
    # A broker is named after its address.
    if [[ $member == broker-* ]]; then forget "$member"; fi
  done
  publish_layout
  # The other hosts now know the proxies' addresses, and no member depends on the etcd member that has stayed here.
  update_members "broker proxy etcd"
  expect_members "$region"
  quietly run_cli "$region" autorecovery audit
  print_next_steps
  [ "$(hosts | wc -l)" -ge 3 ] || { echo "The site needs a third host to survive the loss of one." && return; }
  echo "$region: waiting until every ledger has replicas on two hosts"
  for host in $(hosts); do
    # shellcheck disable=SC2046
    quietly with_store ok-to-stop --wait 10m $(for member in $(members_on "$host"); do registered_name "$member"; done) ||
      fail "the site does not yet survive the loss of $host; run the command again to keep waiting"
  done
  echo "$region: the site survives the loss of any one host. $rejoin_hint"
}

replace_host() { # old address, [new address]
  local member new=${2:-$1}
  [ -n "$(members_on "$1")" ] || fail "no member runs on $(printf %q "$1"); the hosts are $(hosts | xargs)"
  [ "$1" != "$address" ] || fail "run this command on another host of the site"
  check_new_host "$new"
  share_site
  for member in $(members_on "$1"); do replace_member "$member" "$new"; done
  if [ "$new" != "$1" ]; then
    publish_layout
    update_members
    print_next_steps
    echo "$region: erase $1 before it starts again, because it has the site's keys. $rejoin_hint"
  fi
}

# Functions of site.sh that rotate a site's keys and revoke its tokens. `meridian secrets` decides the steps.
# shellcheck shell=bash disable=SC2154

# Runs `meridian secrets`, and sets `step` to its exit code: 10 if the files must reach all hosts, 11 if etcd must also restart.
key_step() { # arguments...
  local output
  step=0
  output=$(compose "$region" run --rm -T certs secrets "$@" 2>&1 </dev/null) || step=$?
  case $step in
    0 | 10 | 11) sed -n "s/^[a-z-]*: generation /$region: &/p" <<<"$output" ;;
    *) fail "$region: $output" "$step" ;;
  esac
}

monitor_token() { if [ -f "$site_dir/prometheus/$region.token" ]; then cat "$site_dir/prometheus/$region.token"; fi; }

monitor_token_is_outdated() {
  [ -n "$(monitor_token)" ] &&
    ! monitor_token | compose "$region" run --rm -T certs tokens validate --public-key /authority/tokens.public >/dev/null 2>&1
}

rotate_keys() { # [continue | action, keys...]
  local step
  case ${1:-}:$# in
    :0)
      key_step status
      [ "$step" = 0 ] || fail "$region: a rotation is unfinished; run \`$0 rotate continue\`"
      return
      ;;
    continue:1) survey_hosts && key_step status ;;
    add:* | retire:*) require_all_hosts && key_step rotate "$@" ;;
    # A leak cannot wait for a host that is down.
    replace:*) survey_hosts && key_step rotate "$@" ;;
    *) usage_error "rotate expects continue, or add, retire or replace with the keys, e.g. rotate add token-key ca" ;;
  esac
  trap 'echo "$region: the rotation is unfinished; fix the cause above, and run \`$0 rotate continue\`" >&2' EXIT
  while [ "$step" != 0 ]; do
    export_credentials >/dev/null
    distribute_secrets
    if [ "$step" = 11 ] && ! is_witness && is_running "$region"; then roll_etcd; fi
    key_step continue
  done
  if monitor_token_is_outdated; then share_metrics 365d; fi
  export_credentials
  distribute_secrets
  trap - EXIT
  print_rotation_steps "$@"
}

print_rotation_steps() { # action, keys...
  echo "Copy $site_dir/credentials to your workstation again."
  if [[ "$* " == add*" token-key "* ]]; then echo "Give each application a new token: $0 token ROLE"; fi
  if [[ "$* " == add*" ca "* ]]; then echo "Check the other sites: meridian join $region OTHER... --dry-run"; fi
  if [[ "$* " == replace*" ca "* ]]; then echo "The other sites trust the old CA until you run: meridian join $region OTHER..."; fi
  if [[ "$* " =~ ^(add|replace).*\ ca\  ]]; then
    echo "Run \`meridian failover client-config\` again, and give the new all-regions.crt to each client and to HAProxy."
    echo "A client of this site alone needs only the new ca.crt. Reload HAProxy."
    echo "Restart the Java and Rust applications, including Spring, Flink and Spark: they may keep the old trust file."
  fi
  if [ "$1" = continue ]; then echo "If you have replaced a leaked CA, run: meridian join $region OTHER..."; fi
  if [ "$1" = add ]; then echo "When all of that is done, run: $0 rotate retire ${*:2}"; fi
  is_witness || echo "Take a new backup, because an earlier one restores the old keys."
}

is_monitor_token() { # option, value
  local items
  items=$(tr -s ',[:space:]' '\n' <<<"$2")
  [ -n "$(monitor_token)" ] && case $1 in
    --role) grep -qx monitor <<<"$items" ;;
    --token-file) [[ $2 == *"$(monitor_token)"* ]] ;;
    --id) monitor_token | run_cli "$region" tokens show 2>/dev/null | grep -F "\"${items//$'\n'/$'"\n"'}\"" >/dev/null ;;
  esac
}

revoke_tokens() { # options of `meridian tokens revoke`
  local text tokens="" roles="" ids="" options=() expected="revoke expects --id ID, --token-file FILE or --role ROLE"
  while [ $# -gt 0 ]; do
    case $1 in --id=* | --role=* | --token-file=* | -f=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" ;; esac
    case $1 in
      --id | --role | --token-file | -f) [ -n "${2:-}" ] || usage_error "$expected" ;;
      *) options+=("$1") && shift && continue ;;
    esac
    case $1 in
      --id) ids+=$2, options+=("$1=$2") ;;
      --role) roles+=$2, options+=("$1=$2") ;;
      *)
        # The file can be the superuser's token, which is replaced below.
        text=$(cat -- "$2") || fail "cannot read $2"
        [[ $text == *[![:space:]]* ]] || fail "$2 contains no token"
        tokens+=$text$'\n'
        ;;
    esac
    shift 2
  done
  [ -n "$tokens$roles$ids" ] || usage_error "$expected"
  [ -z "$tokens" ] || options+=(--token-file=-)
  # A token's time has whole seconds. The site's new tokens must be the first of theirs.
  if [[ -n $roles && ${options[*]} != *--issued-before* ]]; then sleep 1 && options+=(--issued-before="$(date -u +%FT%TZ)"); fi
  survey_hosts
  issue_secrets "$region"
  if is_monitor_token --role "$roles" || is_monitor_token --token-file "$tokens" || { [ -n "$ids" ] && is_monitor_token --id "$ids"; }; then
    share_metrics 365d
  fi
  export_credentials
  share_site
  printf %s "$tokens" | run_cli "$region" tokens revoke "${options[@]}"
}

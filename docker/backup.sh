# Functions of site.sh that back up and restore a site. A backup is a gzipped tar file with these members:
#
#   site.env, prometheus/      the settings
#   broker.conf, bookie.conf   the configuration files in use
#   ROLE.env                   the variables of the brokers, the bookies and the proxy, if the site has any
#   keys.tar                   the CAs, the token keys, the certificates and the files of `site.sh backup-key`
#   metadata.dump              the output of `meridian metadata dump`
# shellcheck shell=bash

# Runs a program with the volumes of the keys and certificates. Its output is not logged, because it can contain them.
with_keys() { # program, arguments...
  local role mounts=(-v "$(setting AUTHORITY_VOLUME):/authority" -v "$(project "$region")_admin:/secrets/admin")
  mounts+=(-v "$(project "$region")_cluster:/cluster")
  for role in etcd bookie broker proxy; do mounts+=(-v "$(project "$region")_$role-certs:/secrets/$role"); done
  docker run --rm -i --no-healthcheck --log-driver none --network none "${mounts[@]}" --entrypoint "$1" "$tools_image" "${@:2}"
}

# Compose creates them, so that they belong to the project.
create_volumes() { quietly compose "$region" run --rm -T --entrypoint true certs || fail "$region: failed to create the volumes"; }

list_volume() { # volume
  docker volume inspect "$1" >/dev/null 2>&1 || return 0
  docker run --rm --no-healthcheck --network none -v "$1:/data:ro" --entrypoint find "$image" /data -type f -print -quit
}

has_data() { # kind
  local member volume files
  for member in $(members "$1"); do
    volume=$(project "$region")_$(volumes_of "$member" | tail -n 1)
    files=$(on "$(host_of "$member")" list_volume "$volume") ||
      fail "$region: failed to read the volume $volume, so it is unknown whether $member has data"
    [ -z "$files" ] || return 0
  done
  return 1
}

# Sets `staging` to a private directory that is removed when the script ends.
make_staging() {
  staging=$(mktemp -d)
  trap 'rm -rf "$staging"' EXIT
}

# Writes the output of a command to a file that only its owner can read. If the command fails, an earlier file is kept.
write_private() { # file, command...
  local new
  [ ! -e "$1" ] || [ -f "$1" ] || fail "cannot write $1: expected the name of a regular file"
  new=$(mktemp -- "$1.XXXXXX" 2>/dev/null) || fail "cannot write $1: check that its directory exists and is writable"
  if ! "${@:2}" >"$new" </dev/null; then
    rm -f -- "$new"
    fail "$region: failed to write $1"
  fi
  mv -- "$new" "$1"
}

dump_metadata() { # file, URL
  is_running "$region" || fail "$region is not running, so its metadata cannot be read; run \`$0 up\` first"
  write_private "$1" with_etcd 'metadata dump --from "$1" dump >/dev/null; cat dump' "$2"
}

# `site.sh meridian metadata`. A dump goes to a file on this host, and needs no --from.
metadata_command() { # arguments...
  local url=$ETCD_URL files=()
  case " $* " in
    "  " | *" --help "* | *" -h "*) run_cli "$region" metadata "$@" ;;
    " dump "* | " restore "*)
      local verb=$1
      while shift && [ $# -gt 0 ]; do
        case $1 in
          --from=* | --to=*) url=${1#*=} ;;
          --from | --to)
            [ $# -gt 1 ] || usage_error "$1 expects a URL"
            shift && url=$1
            ;;
          -*) usage_error "unknown option $(printf %q "$1"): the site's own certificates are used for etcd" ;;
          *) files+=("$1") ;;
        esac
      done
      [ ${#files[@]} -eq 1 ] || usage_error "metadata $verb expects a file on this host, e.g. meridian metadata $verb $region.dump"
      if [ "$verb" = dump ]; then
        dump_metadata "${files[0]}" "$url"
        echo "$region: metadata written to ${files[0]}"
      else
        [ -f "${files[0]}" ] || fail "cannot read ${files[0]}"
        load_metadata "$url" <"${files[0]}"
      fi
      ;;
    *) with_etcd 'metadata "$@"' "$@" </dev/null ;;
  esac
}

load_metadata() { with_etcd 'cat >dump; metadata restore --to "$@" dump' "$@"; } # URL, options...

# The path of a configuration file that the settings select; empty for the default file.
configuration_file() { # variable
  local file
  file=$(setting "$1")
  [[ -z $file || $file == /* ]] || file=$docker_dir/$file
  echo "$file"
}

copy_variables() { # from, to
  local role
  for role in broker bookie proxy; do
    if [ -f "$1/$role.env" ]; then cp -p "$1/$role.env" "$2"; fi
  done
}

back_up() { # file
  local pair file
  make_staging
  dump_metadata "$staging/metadata.dump" "$ETCD_URL"
  # The lock keeps a renewal from replacing a certificate but not yet its key.
  with_keys flock /authority/.lock tar -cC / authority secrets >"$staging/keys.tar" </dev/null
  cp "$settings" "$staging"
  copy_variables "$site_dir" "$staging"
  if [ -d "$site_dir/prometheus" ]; then cp -Rp "$site_dir/prometheus" "$staging"; fi
  for pair in broker:BROKER_CONFIG bookie:BOOKIE_CONFIG; do
    file=$(configuration_file "${pair#*:}")
    cp "${file:-$docker_dir/${pair%:*}.conf}" "$staging/${pair%:*}.conf"
  done
  write_private "$1" tar -czf - -C "$staging" .
  echo "$region: keys, settings and metadata written to $1. Keep it private, and copy it to another machine."
}

restore_settings() {
  local pair role file
  mkdir -p "$site_dir/prometheus"
  chmod go-rwx "$site_dir"
  if [ -d "$staging/prometheus" ]; then cp -Rp "$staging/prometheus/." "$site_dir/prometheus"; fi
  cp "$staging/site.env" "$settings"
  copy_variables "$staging" "$site_dir"
  for pair in broker:BROKER_CONFIG bookie:BOOKIE_CONFIG; do
    role=${pair%:*} file=$(configuration_file "${pair#*:}")
    if cmp -s "${file:-$docker_dir/$role.conf}" "$staging/$role.conf"; then continue; fi
    put_readable "$site_dir/restored-$role.conf" <"$staging/$role.conf"
    save "${pair#*:}" "$site_dir/restored-$role.conf"
    echo "$region: the ${role}s' configuration is now in $site_dir/restored-$role.conf"
  done
  save_environment
}

# Keys that are present are never replaced: they can be the only copy, or have newer revocations.
restore_keys() {
  local present
  create_volumes
  present=$(with_keys sh -c '[ -e /authority/.restoring ] || [ ! -e /authority/ca.crt ] || cat /authority/ca.crt' </dev/null)
  if [ -z "$present" ]; then
    with_keys sh -ec ': >/authority/.restoring; tar -xpC /; rm /authority/.restoring' <"$staging/keys.tar"
    echo "$region: keys restored"
  elif [ "$present" = "$(tar -xOf "$staging/keys.tar" authority/ca.crt)" ]; then
    echo "$region: the site already has the keys of the backup"
  else
    fail "$region has a different CA than the backup. To replace this site and its data, run \`$0 down -v\` first"
  fi
}

start_etcd_alone() {
  local host
  issue_secrets "$region"
  distribute_secrets
  has_data etcd || for host in $(hosts); do on "$host" with_keys rm -f /cluster/formed </dev/null; done
  start_kind "$region" etcd
}

# The restored keys also verify revoked tokens, so the revocations must be stored before a port opens.
restore_revocations() {
  grep -q '/revoked-tokens"' "$staging/metadata.dump" || return 0
  start_etcd_alone
  if ! load_metadata "$ETCD_URL" --revocations-only <"$staging/metadata.dump"; then
    stop_site
    fail "$region: failed to restore the token revocations. Repeat this command, or revoke the tokens again after \`$0 up --closed\`"
  fi
  stop_site
}

restore_metadata() {
  start_etcd_alone
  if ! load_metadata "$ETCD_URL" <"$staging/metadata.dump"; then
    stop_site
    fail "$region: failed to restore the metadata. To discard what etcd has, run \`docker volume rm $(project "$region")_etcd-{1,2,3}\`"
  fi
  start_cluster "$region"
  export_credentials
  echo "$region: metadata restored. If ledgers are listed below, re-attach them with \`meridian ledgers adopt TOPIC\`."
  # A bookie notices that the metadata lacks its newer ledgers only when it collects garbage.
  compose "$region" run --rm -T --entrypoint sh meridian -ec '
    for url in $0; do meridian bookie gc --all --admin-url "$url" >/dev/null; done
    meridian ledgers orphaned' "$(listed http://@ADDRESS@:@HTTP@ bookie | tr , ' ')"
}

restore() { # file, [--metadata]
  local member
  [ -f "$1" ] && [ -r "$1" ] || fail "cannot read $1"
  make_staging
  tar -xzpf - --no-same-owner -C "$staging" <"$1" 2>/dev/null || fail "$1 is damaged, or was not written by \`site.sh backup\`"
  for member in site.env broker.conf bookie.conf keys.tar metadata.dump; do
    [ -f "$staging/$member" ] || fail "$1 was not written by \`site.sh backup\`: $member is missing"
  done
  region=$(env_value "$staging/site.env" REGION)
  check_region_name "$region"
  [ ! -f "$settings" ] || [ "$(setting REGION)" = "$region" ] ||
    fail "$1 is a backup of region $region, but $site_dir belongs to region $(setting REGION)"
  require_docker
  if is_running "$region"; then fail "$region is running; stop it with \`$0 down\` first"; fi
  if [ -f "$settings" ]; then echo "$region: keeping the settings in $settings"; else restore_settings; fi
  load
  require_images
  [ $# -eq 1 ] || has_data bookie ||
    fail "the bookies of $region have no data, so the metadata would refer to lost messages; restore without --metadata, and refill"
  restore_keys
  if [ $# -eq 2 ]; then
    restore_metadata
  elif distribute_secrets && has_data bookie; then
    echo "$region: run \`$0 up\`. If the metadata is lost too, first repeat this command with --metadata."
  else
    save START_CLOSED true
    restore_revocations
    echo "$region: run \`$0 up --closed\`. \`meridian mesh rebuild\` then restores the namespaces and their messages from the other sites."
  fi
}

# Writes standard input to /certs of the brokers and the command line. Brokers read the file while they run.
put_backup_secret() { # name
  # shellcheck disable=SC2016
  with_keys flock /authority/.lock sh -ec '
    umask 077 && cd /secrets && cat >"broker/$0.new" && cp "broker/$0.new" "admin/$0.new"
    for role in broker admin; do mv "$role/$0.new" "$role/$0"; done' "$1"
}

# Prepares the site for `meridian backup`, which saves messages.
install_backup_key() { # key file, [credentials file]
  local file present keys key pattern='meridian-backup-key:[A-Za-z0-9+/]{43}='
  for file; do [[ -f $file && -r $file ]] || fail "cannot read $file"; done
  keys=$(sed 's/#.*//' <"$1" | grep -oE "$pattern") || fail "$1 contains no key; create one with \`meridian backup create-key\`"
  require_all_hosts
  create_volumes </dev/null
  present=$(with_keys sh -c '[ ! -e /secrets/broker/backup.key ] || cat /secrets/broker/backup.key' </dev/null)
  for key in $present; do
    [[ $keys == *"$key"* ]] || fail "$1 lacks a key that $region has, and that its backups may need; add the new key to the earlier file"
  done
  printf '%s\n' "$keys" | put_backup_secret backup.key
  [ $# -eq 1 ] || put_backup_secret backup.credentials <"$2"
  distribute_secrets
  cat <<STEPS
$region: the brokers have the key. Keep a copy of $1 outside the site: nothing can be restored without it.
To back up a namespace:
  $0 meridian backup enable NAMESPACE --to s3://BUCKET/PREFIX --key-file /certs/backup.key${2:+ --credentials-file /certs/backup.credentials}
STEPS
}

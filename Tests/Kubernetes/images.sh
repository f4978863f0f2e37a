#!/usr/bin/env bash
# images.sh BINARY DIRECTORY: writes an archive of images to standard output, for `ctr images import`. It needs no Docker.
#
#   localhost/meridian:test   the layout, user and entry point of docker/Dockerfile, with etcd
#   localhost/meridian:0.3.0  the same with the binary MERIDIAN_0_3_0, if that is set
#   localhost/pause:test      the process that holds the namespaces of a pod
#
# Programs come from the host, and only from packages that debian:slim has too, so that the chart cannot depend on others.
set -euo pipefail
binary=$(realpath "$1") work=$2
repository=$(realpath "$(dirname "$0")/../..")
dockerfile=$repository/docker/Dockerfile
user=$(sed -n 's/^USER //p' "$dockerfile" | tail -n 1)
uid=${user%:*} gid=${user#*:}
umask 022

libraries() { { ldd "$@" 2>/dev/null || :; } | grep -oP '\s\K/\S+(?= \(0x)' | sort -u; }

system_layer() {
  local root=$work/system programs
  mkdir -p "$root"/{etc,usr/{bin,sbin,lib,lib64,local/bin}}
  for name in bin sbin lib lib64; do ln -s "usr/$name" "$root/$name"; done
  mapfile -t programs < <(dpkg -L bash dash coreutils diffutils findutils grep hostname sed | grep -E '^(/usr)?/bin/.')
  programs+=(/usr/bin/{awk,etcd,flock,getent,openssl} "$KUBERNETES_DIR/etcd-3.5")
  cp --dereference "${programs[@]}" "$root/usr/bin"
  libraries "${programs[@]}" "$binary" | xargs tar --create --dereference --hard-dereference --absolute-names |
    tar --extract --keep-directory-symlink --directory "$root" 2>/dev/null
  install -d -m 1777 "$root/tmp"
  echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
  printf 'root:x:0:0::/root:/bin/bash\nmeridian:x:%s:%s::/data:/usr/sbin/nologin\n' "$uid" "$gid" >"$root/etc/passwd"
  printf 'root:x:0:\nmeridian:x:%s:\n' "$gid" >"$root/etc/group"
  ln -s /opt/meridian/meridian "$root/usr/local/bin/meridian"
}

meridian_layer() {
  local root=$work/meridian
  install -d -o "$uid" -g "$gid" -m 0750 "$root"/{data,journal,certs,authority,secrets{,/etcd,/bookie,/broker,/proxy,/admin}}
  install -D "$binary" "$root/opt/meridian/meridian"
  for script in $(grep '^COPY docker/' "$dockerfile" | tail -n 1 | grep -o 'docker/[^ ]*'); do
    cp "$repository/$script" "$root/opt/meridian/"
  done
}

describe() { # name:tag, configuration, layers...: writes NAME.json, and prints the image's entry of the manifest
  local image=$1 name=${1/:/-} configuration=$2 digests="" files=""
  shift 2
  for layer in "$@"; do
    if [ ! -f "$layer.tar" ]; then tar --create --numeric-owner --file "$layer.tar" --directory "$layer" .; fi
    digests+=",\"sha256:$(openssl dgst -sha256 -r "$layer.tar" | cut -d ' ' -f 1)\"" files+=",\"$layer.tar\""
  done
  cat >"$name.json" <<END
{"os": "linux", "architecture": "$(dpkg --print-architecture)", "config": {$configuration},
 "rootfs": {"type": "layers", "diff_ids": [${digests#,}]}}
END
  echo "{\"RepoTags\": [\"localhost/$image\"], \"Config\": \"$name.json\", \"Layers\": [${files#,}]}"
}

mkdir "$work"
cd "$work"
work=$PWD
system_layer
meridian_layer
pause=$(describe pause:test '"User": "65535:65535", "Entrypoint": ["/usr/bin/sleep", "infinity"]' system)
configuration='"User": "'"$user"'", "WorkingDir": "/data", "Volumes": {"/data": {}},
  "Env": ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "MERIDIAN_DATA=/data",
    "MERIDIAN_SETTINGS_FROM_ENV=true"],
  "Entrypoint": ["/opt/meridian/entrypoint.sh"], "Cmd": ["standalone"]'
images="$pause, $(describe meridian:test "$configuration" system meridian)"
if [ -n "${MERIDIAN_0_3_0:-}" ]; then
  install -D "$MERIDIAN_0_3_0" earlier/opt/meridian/meridian
  images+=", $(describe meridian:0.3.0 "$configuration" system meridian earlier)"
fi
echo "[$images]" >manifest.json
tar --create ./*.json ./*.tar --transform 's,^\./,,'
rm -r "$work"

#!/usr/bin/env bash
# Packs .build/release/meridian into .build/package: a tarball, a .deb, the symbols, and their checksums.
set -euo pipefail
cd "$(dirname "$0")/../.."
umask 022

binary=.build/release/meridian
here=Tools/package
out=$PWD/.build/package
"$here/stamp.sh" "$binary"
version=$("$binary" --version | cut -d ' ' -f 2)
architecture=$(dpkg --print-architecture)
name=meridian-$version-linux-$architecture

# libcrypt stays shared: it is under the LGPL, and Debian cannot be installed without it.
if readelf -d "$binary" | grep NEEDED | grep -vE '\[(libc|libcrypt|libm|libgcc_s|ld-linux[^.]*)\.so'; then
  echo "package: the binary needs the libraries above; run 'make setup build', which links them in." >&2
  exit 1
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rm -rf "$out"
tree=$work/$name
mkdir -p "$out" "$tree"/{bin,lib/systemd/system,lib/sysusers.d} \
  "$tree"/share/{man/man1,doc/meridian/licenses,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}

objcopy --only-keep-debug "$binary" "$work/meridian.debug"
objcopy --strip-all --add-gnu-debuglink="$work/meridian.debug" "$binary" "$tree/bin/meridian"
"$binary" --generate-completion-script bash >"$tree/share/bash-completion/completions/meridian"
"$binary" --generate-completion-script zsh >"$tree/share/zsh/vendor-completions/_meridian"
"$binary" --generate-completion-script fish >"$tree/share/fish/vendor_completions.d/meridian.fish"
"$here/manual.sh" "$binary" | gzip -9n >"$tree/share/man/man1/meridian.1.gz"
cp "$here"/{meridian,meridian-witness}.service "$tree/lib/systemd/system/"
echo 'u meridian - "Meridian" /var/lib/meridian' >"$tree/lib/sysusers.d/meridian.conf"
cp "$here"/{meridian,witness}.conf "$tree/share/doc/meridian/"
cp LICENSE "$tree/share/doc/meridian/copyright"
runtime=$(swift -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p')
cp "$runtime/../../share/swift/LICENSE.txt" "$tree/share/doc/meridian/licenses/swift"
for library in libssl libzstd liblz4 zlib1g librocksdb libsnappy libbz2 libyaml libnghttp2; do
  cp "/usr/share/doc/$library-dev/copyright" "$tree/share/doc/meridian/licenses/$library"
done

pack() { tar -C "$work" --owner=0 --group=0 --sort=name -czf "$out/$1.tar.gz" "$2"; }
pack "$name" "$name"
pack "$name-symbols" meridian.debug

deb=$work/deb
install -D -m 0644 -t "$deb/etc/meridian" "$here"/{meridian,witness}.conf
mv "$tree" "$deb/usr"
install -D -t "$deb/DEBIAN" "$here"/{postinst,prerm,postrm}
printf '%s\n' /etc/meridian/{meridian,witness}.conf >"$deb/DEBIAN/conffiles"
cat >"$deb/DEBIAN/control" <<CONTROL
Package: meridian
Version: $version
Architecture: $architecture
Maintainer: ${MAINTAINER:-The Meridian authors}
Installed-Size: $(du -sk "$deb/usr" | cut -f 1)
Depends: libc6 (>= $(getconf GNU_LIBC_VERSION | cut -d ' ' -f 2)), ca-certificates, libcrypt1, libgcc-s1, passwd
Section: net
Priority: optional
Description: geo-replicated messaging mesh that speaks the Pulsar protocol
 Broker, bookie and command line in one program.
CONTROL
dpkg-deb --root-owner-group -Zgzip --build "$deb" "$out/meridian_${version}_$architecture.deb" >/dev/null

cd "$out"
sha256sum meridian* >SHA256SUMS
du -h "$out"/*

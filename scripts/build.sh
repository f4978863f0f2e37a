#!/usr/bin/env bash
# Builds .build/release/meridian: one file that needs nothing of the system but its C library and libcrypt.
#
#   build.sh Simulator   links the mesh simulation against the same object files
#   build.sh --debug     builds .build/debug/meridian
#   build.sh --tests     adds the other debug binaries and the Swift tests to that build
#   build.sh --quick     like --debug, unless the release binary is current
#
# Afterwards, .build/bin/meridian links to the release binary if that is current, and otherwise to the debug binary.
set -euo pipefail
cd "$(dirname "$0")/.."
product=${1:-meridian}

# The compiler spends a tenth of its time on small blocks of memory.
export GLIBC_TUNABLES=${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=65535:glibc.malloc.top_pad=67108864}

# Its time is the start of the last successful release build. The binary's own time would hide an edit during the build.
built=.build/release-built

is_release_current() {
  [ -x .build/release/meridian ] && [ -e "$built" ] &&
    [ -z "$(find Package.swift Sources scripts/build.sh -newer "$built" -print -quit)" ]
}

publish() { # configuration
  # A Docker build adds the script in a later layer, so that a new commit does not invalidate the compiled one.
  if [ -x Tools/package/stamp.sh ]; then Tools/package/stamp.sh ".build/$1/meridian"; fi
  mkdir -p .build/bin
  ln -sf "../$(is_release_current && echo release || echo "$1")/meridian" .build/bin/meridian
}

debug_build() { # options of swift build
  if [ -z "${CI:-}" ]; then
    swift build "$@"
  else
    # Nobody debugs or edits in CI, so only the tests are indexed (see Package.swift).
    MERIDIAN_TEST_INDEX=$(swift build --show-bin-path)/index/store swift build "$@" -debug-info-format none --disable-index-store
  fi
  publish debug
}

case $product in
  --debug) debug_build --product meridian ;;
  --tests) debug_build --build-tests ;;
  --quick)
    if is_release_current; then
      publish release
    else
      debug_build --product meridian
      echo 'Using the unoptimized debug build; run `make build` before you measure or deploy.'
    fi
    ;;
  -*)
    echo "build.sh: invalid option \"$product\": expected --debug, --tests or --quick" >&2
    exit 2
    ;;
esac
if [[ $product == -* ]]; then exit 0; fi

# The linker takes the first library that it finds. One that the system has no archive of stays a shared one.
archives=$PWD/.build/archives
mkdir -p "$archives"
touch ".build/$product-begun"
for name in ssl crypto zstd lz4 z snappy bz2 yaml nghttp2 stdc++; do
  archive=$(clang -print-file-name="lib$name.a")
  if [ -f "$archive" ]; then ln -sf "$archive" "$archives/"; fi
done

linker=(--no-export-dynamic --icf=all -O2 --build-id --as-needed)
# Two megabytes less to read at each start, where the loader knows the form.
if printf 'glibc 2.36\n%s\n' "$(getconf GNU_LIBC_VERSION)" | sort -C -V; then linker+=(-zpack-relative-relocs); fi
flags=(-Xswiftc -use-ld=lld -Xlinker "-L$archives")
for flag in "${linker[@]}"; do flags+=(-Xlinker "$flag"); done

# The integrated driver compiles targets beside those that they import. Lines are enough to read a crash by, and a fifth
# faster to build than all of a debugger's information. A function with a section of its own can be left out by the linker.
# Lists of files would get another name in each plan, so that one new source file compiles everything again.
# Generic types are made by code, not from their names: for a name the runtime searches all conformances of the program.
swift build -c release --product "$product" --use-integrated-swift-driver --static-swift-stdlib --disable-local-rpath \
  -Xswiftc -driver-filelist-threshold=1000000 -Xswiftc -Xfrontend -Xswiftc -disable-concrete-type-metadata-mangled-name-accessors \
  -Xswiftc -gline-tables-only -Xswiftc -Xfrontend -Xswiftc -function-sections "${flags[@]}"

if [ "$product" = meridian ]; then
  mv ".build/$product-begun" "$built"
  publish release
fi

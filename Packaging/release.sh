#!/usr/bin/env bash
# Links the objects of a release build into two binaries: one that needs only glibc and libgcc, and a fully static
# one. Writes them to dist/ with debug symbols, notices, SBOMs, a wheel and checksums.
# Documentation/decisions/releases.md#a-script-links-the-release has the reasons.
# usage: release.sh [--check]   (--check only reports outdated components, before the build)
set -euo pipefail
cd "$(dirname "$0")/.."
# The order of globs and lists must not depend on the locale.
export CC=clang LC_ALL=C
archive_of() { realpath -e "$($CC -print-file-name="lib${1/jemalloc/jemalloc_pic}.a")"; }
libraries=(nghttp2 yaml sqlite3 z crypt jemalloc)
has_static_git=false
if [[ $(pkg-config --modversion libgit2) = 1.5.* ]]; then
  has_static_git=true
  libraries+=(jsonnet git2 http_parser pcre2-8 mbedcrypto stdc++)
fi
if [ "${1:-}" = --check ]; then
  $([ "$(id -u)" = 0 ] || echo sudo) apt-get update -qq --error-on=any
  mapfile -t archives < <(for name in "${libraries[@]}" c gcc; do archive_of "$name"; done)
  exec Packaging/components.py --check "${archives[@]}"
fi

work=$PWD/.build/packaging
rm -rf "$work" dist
mkdir -p "$work/static" dist
trap '(($? == 0)) || rm -rf dist' EXIT
architecture=$(dpkg --print-architecture)
runtime=$(swiftc -print-target-info -static-stdlib | jq -r '.paths.runtimeLibraryPaths[0]')
# GNU's objcopy drops the segment that makes lld's relocations read-only.
objcopy=$runtime/../../../bin/llvm-objcopy
program=dist/configsync-linux-$architecture

commit=$(git describe --always --dirty --abbrev=12 --exclude '*')
printf 'const char configsync_commit[] = "%s";\n' "$commit" | $CC -xc -c -fPIC -o "$work/commit.o" -
Packaging/icu_data.py "$runtime/lib_FoundationICU.a" "$work/icu.o"

if $has_static_git; then
  $CC -c -fPIC -Wall -Werror -o "$work/offline.o" Packaging/libgit2_offline.c
  parts=$(Packaging/jsonnet-parts.sh)
  cp "$parts"/*.o "$work"
else
  echo "release: this is not Debian 12, so the program needs this system's libgit2, libjsonnet and glibc," \
    "and there is no static binary" >&2
fi
for name in "${libraries[@]}"; do
  archive=$(archive_of "$name")
  ln -s "$archive" "$work/static/lib$name.a"
done
# The linker hides the symbols of archives, so the object with `malloc` is linked by itself.
(cd "$work" && ar x static/libjemalloc.a jemalloc.pic.o)

export LINKED_OBJECTS
LINKED_OBJECTS=$(swift build -c release --show-bin-path)/configsync.product/Objects.LinkFileList
sort "$LINKED_OBJECTS" | xargs ar qcD "$work/whole.a"
swift-autolink-extract "$work/whole.a" -o "$work/autolink"

linker=(--defsym=main=configsync_main --gc-sections --no-export-dynamic --icf=safe -O2 --as-needed --build-id=sha1
  -zpack-relative-relocs -zrelro -znow -znoexecstack -znostart-stop-gc)
printf '%s\n' "${linker[@]}" --whole-archive "$work/whole.a" --no-whole-archive >"$work/linker"
link() { # OUTPUT ARGUMENT...
  swiftc -use-ld=lld -no-toolchain-stdlib-rpath -o "$@" -L "$work/static" \
    "$work"/*.o -Xclang-linker "-Wl,@$work/linker" "@$work/autolink" "${libraries[@]/#/-l}"
}
publish() { # LINKED_BINARY PATH_IN_DIST FURTHER_ARCHIVE...
  "$objcopy" --only-keep-debug --compress-debug-sections "$1" "$2.debug"
  "$objcopy" --strip-all -R .comment -R .swift_ast -R .swift_modhash --add-gnu-debuglink="$2.debug" "$1" "$2"
  chmod 644 "$2.debug"
  Packaging/components.py "$2" "$runtime" "$work"/static/* "${@:3}"
}

link "$work/configsync" -static-stdlib
for name in "${libraries[@]}"; do
  if readelf -d "$work/configsync" | grep "NEEDED.*lib${name}[-.]"; then exit 1; fi
done
# The system's libraries must use the program's allocator, since each side frees blocks of the other.
for name in malloc calloc realloc free aligned_alloc posix_memalign memalign malloc_usable_size; do
  nm -D --defined-only "$work/configsync" | grep -w $name >/dev/null
done
publish "$work/configsync" "$program"

if [ -e "$work/static/libgit2.a" ]; then
  $CC -c -O2 -fPIC -Wall -Werror -o "$work/static_glibc.o" Packaging/static_glibc.c
  link "$work/configsync-static" -static-executable \
    -Xclang-linker -Wl,--eh-frame-hdr,--wrap=iconv_open,--wrap=__register_frame_info,--wrap=__deregister_frame_info
  if readelf -ld "$work/configsync-static" | grep -E 'INTERP|NEEDED'; then exit 1; fi
  mapfile -t system < <(for name in c gcc; do $CC -print-file-name="lib$name.a"; done)
  publish "$work/configsync-static" "$program-static" "${system[@]}"
  cat Packaging/static-notice.txt "$program-static.notices.txt" /usr/share/common-licenses/{LGPL-2.1,GPL-3} >"$work/notices"
  mv "$work/notices" "$program-static.notices.txt"
  Packaging/wheel.sh
fi
Packaging/checksums.sh
"$program" --version

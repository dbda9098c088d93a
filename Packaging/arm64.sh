#!/usr/bin/env bash
# Cross-compiles the arm64 binary and Debian package on an amd64 machine, and writes them to dist/.
# decisions/0056-arm64.md explains the two roots, which are kept in .build-arm64/ for the next run.
# usage: arm64.sh [SWIFT_BUILD_FLAG...]      Needs root, and qemu-user-static registered with binfmt_misc.
# BIND="/one /two" mounts more directories in the roots, such as a local mirror of the Swift packages.
set -euo pipefail
cd "$(dirname "$0")/.."
home=$PWD/.build-arm64
swift=$(readlink -f "$(command -v swift)")
toolchain=${swift%/usr/bin/*}
# Debian's arm64 build of Swift's static libraries, as a path inside the Debian 12 root.
runtime=/opt/swift-arm64/usr/libexec/swift/lib/swift_static

# Runs a command in a root, with the project at /project and the Debian 12 root at /sysroot.
inside() { # ROOT COMMAND...
  # shellcheck disable=SC2016  # The inner shell expands the variables.
  home=$home mounts="$toolchain /dev /proc ${BIND:-}" unshare --mount bash -euc '
    root=$home/$1
    shift
    attach() { mkdir -p "$1" "$root$2" && mount "${3:---bind}" "$1" "$root$2"; }
    for path in $mounts; do attach "$path" "$path" --rbind; done
    attach "$home/bookworm" /sysroot
    attach "$PWD" /project
    attach "$home/build" /project/.build
    exec chroot "$root" env -i -C /project PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 "$@"
  ' bash "$@"
}

# Creates the root that compiles: Debian unstable, whose Swift compiler matches its arm64 runtime.
create_sid() {
  local mirror
  mirror=$(Scripts/debian-mirror.sh)
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" \
    | mmdebstrap --quiet --variant=apt --aptopt="$(apt-config dump Acquire::Check-Valid-Until)" \
      --include=swiftlang,git,pkgconf,g++,ca-certificates sid "$home/sid" -
}

# Creates the root that links and packages: Debian 12 with its arm64 libraries, and the Swift runtime.
create_bookworm() {
  local libraries version
  libraries=$(Scripts/setup.sh --packages | sed -n 's/-dev$/&:arm64/p' | paste -sd,)
  Packaging/debian-root.sh bookworm "$home/bookworm" --architectures=amd64,arm64 --include="$libraries" \
    --include=libstdc++-12-dev:arm64,crossbuild-essential-arm64,build-essential,pkgconf:arm64,debhelper,lintian \
    --include=ca-certificates,git,jq,python3,libcurl4,libedit2,libncurses6,libsqlite3-0,libxml2
  # shellcheck disable=SC2016  # dpkg-query expands the field.
  version=$(inside sid dpkg-query -W -f='${Version}' swiftlang)
  inside sid sh -c 'dpkg --add-architecture arm64 && apt-get -qq update'
  inside sid env -C /tmp apt-get -qq -oAPT::Sandbox::User=root download "swiftlang:arm64=$version"
  mkdir -p "$home/bookworm/opt/swift-arm64"
  dpkg-deb --fsys-tarfile "$home"/sid/tmp/swiftlang_*_arm64.deb \
    | tar -x -C "$home/bookworm/opt/swift-arm64" --wildcards '*/lib/swift_static' '*/lib/clang' '*/doc/swiftlang'
  rm "$home"/sid/tmp/swiftlang_*_arm64.deb
}

for release in sid bookworm; do
  if [ ! -e "$home/$release.ready" ]; then
    rm -rf --one-file-system "${home:?}/$release"
    mkdir -p "$home"
    "create_$release"
    touch "$home/$release.ready"
  fi
  [ ! -e /etc/gitconfig ] || cp /etc/gitconfig "$home/$release/etc/"
  git config --file "$home/$release/etc/gitconfig" safe.directory /project
done

if ! inside bookworm /lib/ld-linux-aarch64.so.1 --version >/dev/null 2>&1; then
  echo "this machine can't run arm64 programs: register qemu-user-static with binfmt_misc" >&2
  exit 1
fi

jq -n --arg runtime "/sysroot$runtime" '{
  version: 1, target: "aarch64-unknown-linux-gnu", sdk: "/sysroot", "toolchain-bin-dir": "/usr/libexec/swift/bin",
  "extra-swiftc-flags": ["-sdk", "/sysroot", "-resource-dir", $runtime],
  "extra-cc-flags": ["-fPIC"], "extra-cpp-flags": []
}' >"$home/build/arm64.json"
inside sid PKG_CONFIG_SYSROOT_DIR=/sysroot PKG_CONFIG_PATH=/sysroot/usr/lib/aarch64-linux-gnu/pkgconfig \
  CCC_OVERRIDE_OPTIONS='#X-index-store-path' swift build --destination .build/arm64.json --target configsync "$@"

for step in release package; do
  inside bookworm PATH="/usr/aarch64-linux-gnu/bin:$toolchain/usr/bin:/usr/bin:/bin" ARCHITECTURE=arm64 \
    SWIFT_RUNTIME="$runtime/linux" MAINTAINER="${MAINTAINER:-}" "Packaging/$step.sh"
done

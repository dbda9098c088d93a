#!/usr/bin/env bash
# Builds and tests the project on another release of Debian: in a root of its own, with this machine's Swift.
# usage: Scripts/debian.sh RELEASE [COMMAND...]      e.g. Scripts/debian.sh trixie swift test --filter Jsonnet
# The root and the build lie in .build-RELEASE/, and are kept for the next time; nothing of Debian 12 is used there.
# BIND="/one /two" shows more folders of this machine in the root, as those that its Git reads packages from.
# Needs root, and installs Debian's mmdebstrap.
set -euo pipefail
cd "$(dirname "$0")/.."

release=${1:?the name of a release, as trixie}
shift
folder=$PWD/.build-$release
root=$folder/root
swift=$(readlink -f "$(command -v swift)")
toolchain=${swift%/usr/bin/*}

if [ ! -e "$folder/ready" ]; then
  command -v mmdebstrap >/dev/null || apt-get install -y -qq mmdebstrap >/dev/null
  mkdir -p "$folder"
  rm -rf --one-file-system "$root"
  packages=$(Scripts/setup.sh --packages | paste -sd,)
  mirror=$(Scripts/debian-mirror.sh)
  # Without policy-rc.d Debian would start each server that it installs.
  # shellcheck disable=SC2016  # The shell of the hook replaces $1.
  echo "deb $mirror $release main" \
    | mmdebstrap --variant=apt \
      --include="ca-certificates,clang,binutils,make,pkg-config,libc6-dev,libstdc++-14-dev,libncurses6,libxml2,libedit2,libcurl4t64,$packages" \
      --setup-hook='mkdir -p "$1/usr/sbin"; printf "#!/bin/sh\nexit 101\n" >"$1/usr/sbin/policy-rc.d"; chmod 755 "$1/usr/sbin/policy-rc.d"' \
      "$release" "$root" - >/dev/null
  for file in /etc/hosts /etc/gitconfig /etc/gitignore; do [ ! -e "$file" ] || cp "$file" "$root/etc/"; done
  touch "$folder/ready"
fi

[ $# -gt 0 ] || set -- sh -c 'swift build --build-tests && Scripts/test.py quick && Scripts/test.py integration'
export folder root toolchain release BIND=${BIND:-}
# shellcheck disable=SC2016  # The inner shell replaces the variables.
unshare --mount --pid --fork bash -euc '
  mount --make-rprivate /
  # Tests make namespaces, for which the top folder has to be a mount point.
  mount --rbind "$root" "$root"
  for path in "$toolchain" $BIND /dev; do
    mkdir -p "$root$path"
    mount --rbind "$path" "$root$path"
  done
  mkdir -p "$root/project"
  mount --bind "$PWD" "$root/project"
  # Its own build, also where the commands name none.
  mkdir -p "$folder/build" "$root/project/.build"
  mount --bind "$folder/build" "$root/project/.build"
  mount -t proc proc "$root/proc"
  exec chroot "$root" /usr/bin/env -i PATH="$toolchain/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin" HOME=/root LANG=C.UTF-8 \
    sh -c "cd /project && exec \"\$@\"" sh "$@"
' bash "$@"

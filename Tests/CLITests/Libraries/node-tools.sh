# shellcheck shell=bash
# Unpacks Jest and esbuild from Debian's packages, and installs nothing. Scripts/setup.sh runs this in the project's root.
set -euo pipefail
home=$PWD/.build-etcd/node-tools
if [ ! -e "$home/ready" ]; then
  mkdir -p "$home/lists/partial"
  : >"$home/status"
  # Package lists of its own need no root. With an empty status, a Node from another vendor causes no conflict.
  options=("-oDir::State::Lists=$home/lists" "-oDir::State::Status=$home/status")
  apt-get "${options[@]}" update -qq >/dev/null
  mapfile -t packages < <(apt-get "${options[@]}" install --simulate --no-install-recommends jest |
    awk '$1 == "Inst" && $2 ~ /^(node-|libjs-|handlebars)/ { print $2 }')
  (cd "$home" && apt-get "${options[@]}" download -qq jest esbuild "${packages[@]}")
  for package in "$home"/*.deb; do dpkg -x "$package" "$home"; done
  # Debian's Node searches this directory by itself. Any other finds it only under this name.
  ln -sfn nodejs "$home/usr/share/node_modules"
  # Debian's patch to this default reads a build setting that only Debian's Node has.
  sed -i "s/moduleDirectories: .*/moduleDirectories: ['node_modules'],/" "$home/usr/share/nodejs/jest-config/build/Defaults.js"
  rm -r "$home/lists" "$home/status" "$home"/*.deb
  touch "$home/ready"
fi

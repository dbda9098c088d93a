#!/usr/bin/env bash
# Prints the directory that contains prometheus and promtool. The first call unpacks Debian's packages; nothing is installed.
set -euo pipefail
cd "$(dirname "$0")/.."
home=$PWD/.build-etcd/prometheus
if [ ! -x "$home/usr/bin/prometheus" ] || [ ! -x "$home/usr/bin/promtool" ]; then
  mkdir -p "$home/lists/partial"
  # Package lists of its own need no root.
  options=("-oDir::State::Lists=$home/lists")
  apt-get "${options[@]}" update -qq >/dev/null
  # Later releases of Debian have promtool in a separate package.
  mapfile -t packages < <(apt-cache "${options[@]}" pkgnames prom | grep -xE 'prometheus|promtool')
  (cd "$home" && apt-get "${options[@]}" download -qq "${packages[@]}")
  for package in "$home"/*.deb; do dpkg -x "$package" "$home"; done
  rm -r "$home/lists" "$home"/*.deb
fi
echo "$home/usr/bin"

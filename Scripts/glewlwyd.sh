#!/usr/bin/env bash
# Prints the root directory of Glewlwyd, an OIDC issuer. The first call unpacks Debian's packages; nothing is installed.
set -euo pipefail
cd "$(dirname "$0")/.."
home=$PWD/.build-etcd/glewlwyd
if [ ! -e "$home/ready" ]; then
  mkdir -p "$home/lists/partial"
  # Package lists of its own need no root.
  options=("-oDir::State::Lists=$home/lists")
  apt-get "${options[@]}" update -qq >/dev/null
  # A simulated installation names the dependencies that this machine lacks.
  mapfile -t packages < <(apt-get "${options[@]}" install --simulate --no-install-recommends glewlwyd | awk '$1 == "Inst" { print $2 }')
  (cd "$home" && apt-get "${options[@]}" download -qq glewlwyd "${packages[@]}")
  for package in "$home"/*.deb; do dpkg -x "$package" "$home"; done
  rm -r "$home/lists" "$home"/*.deb
  touch "$home/ready"
fi
echo "$home"

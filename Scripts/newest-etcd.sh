#!/usr/bin/env bash
# Prints where the newest etcd of Debian's packages is, that of unstable. The first call unpacks it; nothing is installed.
# etcdctl and etcdutl lie beside it.
set -euo pipefail
cd "$(dirname "$0")/.."
home=$PWD/.build-etcd/newest
if [ ! -x "$home/usr/bin/etcd" ] || [ ! -x "$home/usr/bin/etcdctl" ]; then
  mkdir -p "$home/lists/partial"
  mirror=$(Scripts/debian-mirror.sh)
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" > "$home/sid.list"
  options=("-oDir::Etc::SourceList=$home/sid.list" -oDir::Etc::SourceParts=/dev/null
    "-oDir::State::Lists=$home/lists")
  apt-get "${options[@]}" update -qq > /dev/null
  (cd "$home" && apt-get "${options[@]}" download -qq etcd-server etcd-client > /dev/null 2>&1)
  for package in "$home"/etcd-*.deb; do dpkg -x "$package" "$home"; done
fi
echo "$home/usr/bin/etcd"

#!/usr/bin/env bash
# Prints where the newest etcd of Debian's packages is, that of unstable. The first call unpacks it; nothing is installed.
# etcdctl and etcdutl lie beside it.
set -euo pipefail
cd "$(dirname "$0")/.."
home=$PWD/.build-etcd/newest
if [ ! -x "$home/usr/bin/etcd" ] || [ ! -x "$home/usr/bin/etcdctl" ]; then
  mkdir -p "$home/lists/partial" "$home/sources"
  awk 'BEGIN { RS = "" } NR == 1' /etc/apt/sources.list.d/debian.sources \
    | sed -E 's/^Suites:.*/Suites: sid/' > "$home/sources/sid.sources"
  options=(-oDir::Etc::SourceList=/dev/null "-oDir::Etc::SourceParts=$home/sources"
    "-oDir::State::Lists=$home/lists")
  apt-get "${options[@]}" update -qq > /dev/null
  (cd "$home" && apt-get "${options[@]}" download -qq etcd-server etcd-client > /dev/null 2>&1)
  for package in "$home"/etcd-*.deb; do dpkg -x "$package" "$home"; done
fi
echo "$home/usr/bin/etcd"

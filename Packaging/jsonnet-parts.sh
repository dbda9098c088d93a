#!/usr/bin/env bash
# Prints a folder with the objects that Debian 12's libjsonnet.a lacks: its own copies of rapidyaml and MD5.
# The first call compiles them from Debian's source of the installed version.
set -euo pipefail
version=$(dpkg-query -W -f='${source:Version}' libjsonnet-dev)
project=$(realpath "$(dirname "$0")/..")
home=$project/.build/jsonnet-$version
if [ ! -e "$home/ready" ]; then
  mkdir -p "$home"
  cd "$home"
  "$project/Packaging/debian-source.sh" "jsonnet=$version"
  parts=$(echo jsonnet-*/third_party)
  yaml=$parts/rapidyaml/rapidyaml
  "${CXX:-g++}" -c -O2 -w -fPIC -fstack-protector-strong -std=c++11 -I "$yaml/src" -I "$yaml/ext/c4core/src" \
    "$parts/md5/md5.cpp" "$yaml"/src/c4/yml/*.cpp "$yaml"/ext/c4core/src/c4/*.cpp
  touch ready
fi
echo "$home"

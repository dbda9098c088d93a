#!/usr/bin/env bash
# Prints a folder with the objects that Debian 12's libjsonnet.a lacks: its own copies of rapidyaml and MD5.
# The first call compiles them from Debian's source of the installed version.
set -euo pipefail
version=$(dpkg-query -W -f='${source:Version}' libjsonnet-dev)
home=$(realpath "$(dirname "$0")/..")/.build/jsonnet-$version
if [ ! -e "$home/ready" ]; then
  mkdir -p "$home/lists/partial"
  cd "$home"
  # shellcheck disable=SC2016  # apt-get replaces the names.
  apt-get indextargets --format 'deb-src $(REPO_URI) $(CODENAME) main' 'Created-By: Packages' 'Origin: Debian' \
    | sort -u >sources.list
  apt=(apt-get -qq "-oDir::Etc::SourceList=$home/sources.list" -oDir::Etc::SourceParts=- "-oDir::State::Lists=$home/lists")
  { "${apt[@]}" update && "${apt[@]}" source "jsonnet=$version"; } >apt.log 2>&1 || { cat apt.log >&2 && false; }
  parts=$(echo jsonnet-*/third_party)
  yaml=$parts/rapidyaml/rapidyaml
  "${CXX:-g++}" -c -O2 -w -fPIC -fstack-protector-strong -std=c++11 -I "$yaml/src" -I "$yaml/ext/c4core/src" \
    "$parts/md5/md5.cpp" "$yaml"/src/c4/yml/*.cpp "$yaml"/ext/c4core/src/c4/*.cpp
  touch ready
fi
echo "$home"

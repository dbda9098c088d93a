#!/usr/bin/env bash
# Downloads a Debian source package and unpacks it in the current directory.
# usage: debian-source.sh NAME[=VERSION]
set -euo pipefail
mkdir -p lists/partial
# shellcheck disable=SC2016  # apt-get replaces the names.
apt-get indextargets --format 'deb-src $(REPO_URI) $(CODENAME) main' 'Created-By: Packages' 'Origin: Debian' \
  | sort -u >sources.list
apt=(apt-get -qq "-oDir::Etc::SourceList=$PWD/sources.list" -oDir::Etc::SourceParts=- "-oDir::State::Lists=$PWD/lists")
{ "${apt[@]}" update && "${apt[@]}" source "$1"; } >apt.log 2>&1 || { cat apt.log >&2 && false; }

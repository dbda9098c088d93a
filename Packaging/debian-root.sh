#!/usr/bin/env bash
# Makes a minimal root of Debian from this machine's package sources, with their security updates. Needs root.
# usage: debian-root.sh RELEASE FOLDER-OR-TAR [FLAG OF MMDEBSTRAP...]
set -euo pipefail
# shellcheck disable=SC2016  # apt-get replaces the names.
apt-get indextargets --format 'deb $(REPO_URI) $(CODENAME) main' 'Created-By: Packages' 'Origin: Debian' \
  | grep -v backports | sed -E "s/^(deb \S+) [a-z]+/\1 $1/" | sort -u \
  | mmdebstrap --quiet --variant=apt "${@:3}" "$1" "$2" -

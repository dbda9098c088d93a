#!/usr/bin/env bash
# Prints the address of this machine's mirror of Debian. It asks apt, whose sources can be in either of two formats.
set -euo pipefail
# Debian's images for clouds name a file of mirrors, debian.list.
# shellcheck disable=SC2016  # apt-get replaces $(REPO_URI).
mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --no-release-info --format '$(REPO_URI)' 'Created-By: Packages' \
  | awk '/\/debian(\.list)?\/?$/ && !found++')}
if [ -z "$mirror" ]; then
  echo "no source of apt ends in /debian: set DEBIAN_MIRROR to the address of a mirror" >&2
  exit 1
fi
echo "$mirror"

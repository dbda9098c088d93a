#!/usr/bin/env bash
# Builds the Dockerfile into dist/, without an engine and without a registry. Needs root.
set -euo pipefail
cd "$(dirname "$0")/.."
architecture=$(dpkg --print-architecture)
version=$(jq -r .metadata.component.version "dist/configsync-linux-$architecture.cdx.json")
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
buildah() { command buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs "$@"; }

slim=('--dpkgopt=path-exclude=/usr/share/'{doc,info,locale,man}'/*' '--dpkgopt=path-include=/usr/share/doc/*/copyright')
# shellcheck disable=SC2016  # The hook's shell replaces $1.
Packaging/debian-root.sh bookworm "$work/base.tar" "${slim[@]}" --architectures="$architecture" \
  --customize-hook='rm -f "$1"/etc/hostname "$1"/etc/resolv.conf'
base=$(buildah from scratch)
buildah add --quiet "$base" "$work/base.tar" /
buildah config --arch "$architecture" --env PATH=/usr/sbin:/usr/bin "$base"
buildah commit --quiet --rm "$base" base >/dev/null

name=localhost/configsync:$version
buildah bud --quiet --isolation chroot --format docker --pull-never --arch "$architecture" --build-arg BASE=localhost/base \
  --build-arg "TARGETARCH=$architecture" --label "org.opencontainers.image.version=$version" -t "$name" \
  -f Packaging/Dockerfile . >/dev/null
file=dist/configsync_${version}_$architecture
rm -f "$file".{oci,docker}.tar
buildah push --quiet "$name" "oci-archive:$file.oci.tar:$name"
# OCI's format has no field for a health check, and Docker's has.
buildah push --quiet "$name" "docker-archive:$file.docker.tar:$name"
Packaging/checksums.sh

#!/usr/bin/env bash
# Runs `dev` and the health check in both archives of `make image`, in a chroot with a network of its own. Needs root.
set -euo pipefail
[ $$ = 1 ] || exec unshare --net --pid --fork --mount-proc "$0"
ip link set lo up
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
buildah() { command buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs "$@"; }
cp -r fixtures/starter "$work/repo"
git -C "$work/repo" init -q -b main
git -C "$work/repo" add -A
git -C "$work/repo" -c user.name=Ada -c user.email=ada@example.com commit -qm First

for archive in "docker-archive:$(echo dist/*.docker.tar)" "oci-archive:$(echo dist/*.oci.tar)"; do
  container=$(buildah from --quiet "$archive")
  check=${check:-$(buildah inspect "$container" | jq -er '.Docker.config.Healthcheck.Test[1:] | join(" ")')}
  buildah run --isolation chroot --cap-drop all -v "$work/repo:/repo:ro" "$container" -- timeout 60 sh -ec "
    id -un | grep -x configsync
    if $check; then exit 1; fi
    configsync dev --repo /repo --listen-host 0.0.0.0 &
    until configsync get /production/api/replicas; do sleep 0.2; done
    $check
    kill \$! && wait \$!" >"$work/log" 2>&1 || { cat "$work/log" && false; }
  echo "$archive runs: $(du --si "${archive#*:}" | cut -f1), unpacked $(du -s --si "$(buildah mount "$container")" | cut -f1)"
done

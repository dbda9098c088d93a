#!/usr/bin/env bash
# Boots a new root of Debian without Swift and without a network, and runs package.sh in it. Needs root.
# usage: debian.sh RELEASE
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$(mktemp -d -p /var/tmp)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"
Packaging/debian-root.sh "$1" "$root" --include=systemd,dbus,git,etcd-client,man-db,curl,jq,python3-yaml
echo '127.0.0.1 localhost' >"$root/etc/hosts"
mkdir "$root/project"
cp -r --parents dist/*.deb "dist/configsync-linux-$(dpkg --print-architecture)" Tests/{Installs,CLITests} \
  .build-etcd/actionlint/bin/actionlint "$root/project"
cat >"$root/etc/systemd/system/trial.service" <<'END'
[Unit]
SuccessAction=exit
FailureAction=exit
[Service]
User=root
ExecStart=/project/Tests/Installs/package.sh
RuntimeMaxSec=300
StandardOutput=append:/trial.log
END
systemd-nspawn --quiet --register=no --keep-unit --private-network --console=passive --boot -D "$root" \
  systemd.unit=trial.service >"$root/boot.log" 2>&1 || true
cat "$root/trial.log" || cat "$root/boot.log"
test -e "$root/passed"

#!/usr/bin/env bash
# Runs the manual's tour with the static binary, as written and then with TLS, in a root that has no library and no
# network but loopback. Only etcdctl runs outside that root. Needs root.
# shellcheck disable=SC2016 # Another shell expands the variables in single quotes.
set -euo pipefail
cd "$(dirname "$0")/../.."
project=$PWD

# The tour needs Git, and Debian has no static build of it.
git=$project/.build/static-git
if [ ! -x "$git/git" ]; then
  mkdir -p "$git"
  (cd "$git" && "$project/Packaging/debian-source.sh" git)
  make -s -C "$git"/git-*/ -j "$(nproc)" git CFLAGS=-O0 LDFLAGS=-static NO_{CURL,OPENSSL,GETTEXT,EXPAT}=1 >"$git/log" 2>&1
  cp "$git"/git-*/git "$git/git"
fi

[ $$ = 1 ] || exec timeout -s KILL 300 unshare --net --pid --fork --kill-child --mount-proc Tests/Installs/static.sh
ip link set lo up
mount -t tmpfs tmpfs /mnt
root=/mnt
mkdir "$root"/{bin,dev,etc,plain,proc,tls,tmp}
mount --rbind /dev "$root/dev"
mount -t proc proc "$root/proc"
cp "dist/configsync-linux-$(dpkg --print-architecture)-static" "$root/bin/configsync"
cp "$git/git" /bin/busybox "$root/bin"
chroot "$root" /bin/busybox --install -s /bin
# The tour calls printenv, which Debian's BusyBox lacks.
printf '#!/bin/sh\nenv | grep "^$1=" | cut -d = -f 2-\n' | install /dev/stdin "$root/bin/printenv"
echo '127.0.0.1 member.test' >"$root/etc/hosts"
# The binary must not depend on the modules that this file names.
echo 'hosts: resolve myhostname' >"$root/etc/nsswitch.conf"
printf '[user]\nname = Ada\nemail = ada@example.com\n' >"$root/.gitconfig"

inside() { env -i PATH=/bin HOME=/ "$(command -v chroot)" "$root" sh -ec "$1"; }
# The tour's last section would stop the cluster that etcdctl reads.
tour=$(sed -n '/^## Clean up$/q; /^```sh$/,/^```$/{/^```/!p}' Documentation/start/tour.md)
export ETCDCTL_API=3

inside "cd /plain; $tour"
etcdctl get /production/api/replicas | grep -x 3

# `dev` has no TLS, so a member and a reconciler take its place.
inside 'cd /tls
  configsync cert ca acme --dir /tls
  configsync cert issue a --member --hosts member.test,127.0.0.1 --dir /tls
  configsync cert issue ada --dir /tls
  configsync server --name a --initial-cluster a=https://127.0.0.1:3380 --client-cert-auth \
    --listen-client-urls https://127.0.0.1:3379 --listen-peer-urls https://127.0.0.1:3380 \
    --cert-file a.pem --key-file a.key --trusted-ca-file ca.pem \
    --peer-cert-file a.pem --peer-key-file a.key --peer-trusted-ca-file ca.pem 2>a.log &'
client='export CONFIGSYNC_ENDPOINTS=https://member.test:3379
  export CONFIGSYNC_CACERT=/tls/ca.pem CONFIGSYNC_CERT=/tls/ada.pem CONFIGSYNC_KEY=/tls/ada.key'
tour=$(grep -v '^export CONFIGSYNC_ENDPOINTS=' <<<"$tour")
inside "$client; cd /tls; ${tour/dev --data-dir ..\/dev-data/run --interval 1}"
etcdctl --endpoints https://127.0.0.1:3379 --cacert "$root/tls/ca.pem" --cert "$root/tls/ada.pem" \
  --key "$root/tls/ada.key" get /production/api/replicas | grep -x 3
inside "$client; configsync exec --prefix /production/api/ -- env" | grep -x REPLICAS=3

# Jsonnet and TOML use the C++ runtime and its exceptions. Encodings and time zones need no file of the host.
inside 'git init -q -b main /formats'
printf 'name: Zo\xc3\xab\n' | iconv -f UTF-8 -t UTF-16 >"$root/formats/wide.yaml"
inside 'cd /formats
  echo "wide.yaml working-tree-encoding=UTF-16" >.gitattributes
  echo "{ sum: 1 + 2 }" >math.jsonnet
  configsync build | grep "name = Zoë"
  configsync build | grep "sum = 3"
  printf "apiVersion: configsync/v1\nfreeze: [{cron: 0 18 * * FRI, duration: 2h, timezone: Europe/Berlim}]\n" >configsync.yaml
  configsync validate | grep "did you mean .Europe/Berlin"
  sed -i s/Berlim/Berlin/ configsync.yaml
  configsync validate
  echo "error \"planted\"" >math.jsonnet
  echo "a = " >broken.toml
  configsync validate | grep "invalid: 2 errors"
  echo "wide.yaml working-tree-encoding=SHIFT-JIS" >.gitattributes
  configsync validate 2>&1 | grep "be decoded as SHIFT-JIS"'
echo 'the static binary passed'

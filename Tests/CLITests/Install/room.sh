#!/usr/bin/env bash
# tier: slow
# needs: mounts
# A copy of the state that does not fit is refused before it fills the member's disk.
[ -n "${HAS_MOUNTS:-}" ] || HAS_MOUNTS=1 exec unshare --mount bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
mkdir "$work/data"
mount -t tmpfs -o size=200m,mode=700 tmpfs "$work/data"
tear_down() { umount -l "$work/data"; }
leave() { mount -o "remount,size=$(($(df -k --output=used "$work/data" | tail -n 1) + $1 * 1024))k" "$work/data"; } # MIB

serve_plain
for n in {1..8}; do head -c 1000000 /dev/zero | etcdctl put "/large/$n" >/dev/null; done
configsync snapshot save first
leave 10
full='not enough disk space for a copy'
says 1 "$full" configsync snapshot save second
# One copy fits now. Defragmenting and etcd's format take more.
leave 26
says 1 "$full" configsync defrag
says 0 "$full" bash -c '! etcdctl snapshot save second'
configsync put /a 1
says 0 '9 keys' configsync snapshot save second
eventually bash -c "! ls '$work'/data/state/outgoing*"

mkdir small
mount -t tmpfs -o size=1m tmpfs small
says 2 'its disk is full' configsync snapshot save small/third
prints_nothing ls -A small
# The backup fits, and its check does not.
mount -o remount,size=12m small
says 2 'for a working copy of the snapshot' configsync snapshot save small/third
cp first small
says 2 'for a working copy of the snapshot' configsync snapshot status small/first
says 2 'for a working copy of the snapshot' configsync snapshot restore first --data-dir small/restored
same "$(ls -A small)" first
says 2 'No such file' configsync snapshot save none/third
umount small

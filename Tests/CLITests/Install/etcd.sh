#!/usr/bin/env bash
# tier: slow
# needs: newest-etcd
# A backup of the newest etcd is restored here, changed, and restored there. Both hold the same each time.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
export PATH=$project/.build-etcd/newest/usr/bin:$PATH OTHER_ETCD=etcd

write() { # COUNT VALUE
  for first in $(seq 1 100 "$1"); do
    { echo && seq -f "put /k/%g $2" "$first" $((first + 99)) && printf '\n\n'; } | etcdctl txn
  done >/dev/null
}
ask() { etcdctl -w json "$@" | jq -Sc 'del(.header, .cluster_id, .member_id, .raft_term, .ttl) | .keys |= (. // [] | sort)'; }
events() { jq -Sc '.Events[]' "$work/events.log"; }
has_seen() { events | grep "\"mod_revision\":$1\b"; }

# Writes all that a client can learn: keys now and at the oldest revision, each change since, leases, users and roles.
describe() { # FILE
  local revision
  revision=$(etcdctl get none -w json | jq .header.revision)
  background events etcdctl watch --prefix '' --rev "$oldest" -w json
  eventually has_seen "$revision"
  stop events
  says 1 compacted etcdctl get none --rev $((oldest - 1))
  {
    echo "$revision"
    events
    for at in 0 "$oldest"; do ask get --prefix '' --rev "$at"; done
    for id in $(etcdctl lease list | tail -n +2 | sort); do ask lease timetolive --keys "$id"; done
    for kind in user role; do for name in $(etcdctl $kind list); do ask $kind get "$name"; done; done
    ask auth status
  } >"$work/$1"
  rm "$work/events.log"
  ETCDCTL_USER=ada:adapw says 0 /k/1 etcdctl get /k/1
  ETCDCTL_USER=ada:adapw says 1 'permission denied' etcdctl put /k/1 no
}
replace_by() { stop server && rm -r "$work/data" && "$@" --data-dir "$work/data" >>"$work/commands.log" 2>&1; }
serve_backup() {
  replace_by configsync snapshot restore "$1" --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}"
  serve_plain --initial-cluster-token restored --bcrypt-cost 4 --encryption-config "$work/encryption.yaml"
}
add_lease() { etcdctl put --lease "$(etcdctl lease grant 90000 | cut -d' ' -f2)" "$1" leased; }

serve_etcd --bcrypt-cost 4
write 10000 first
write 500 second
oldest=$(etcdctl del --prefix /k/999 -w json | jq .header.revision)
etcdctl compact "$oldest"
write 500 third
etcdctl del /k/7
etcdctl put /k/7 ''
head -c 1000000 /dev/urandom | etcdctl put $'/large\xff'
add_lease /lease/there
etcdctl user add root:rootpw && etcdctl user grant-role root root
etcdctl user add ada:adapw && etcdctl user add machine --no-password && etcdctl role add reader
etcdctl role grant-permission reader read /k/ --prefix && etcdctl role grant-permission reader write /z --from-key
etcdctl user grant-role ada reader && etcdctl auth enable
export ETCDCTL_USER=root:rootpw CONFIGSYNC_USER=root:rootpw
describe there
etcdctl snapshot save there.db
says 1 "etcd's data directory" configsync snapshot status "$work/data/member/snap/db"
says 2 'is an etcd data directory' timeout 240 "$program" server --data-dir "$work/data" \
  --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-peer-urls "http://127.0.0.1:${ports[3]}"
same "$(ls "$work/data")" member
cp there.db damaged.db && printf 'damage' | dd of=damaged.db bs=1 seek=50000 conv=notrunc
says 1 corrupt configsync snapshot restore damaged.db --data-dir none
test ! -e none

serve_backup there.db
describe here
cmp "$work"/{there,here}

write 1000 fourth
etcdctl del --prefix /k/88
etcdctl user add bob:bobpw && etcdctl user grant-role bob reader
add_lease /lease/here
says 0 saved configsync snapshot save --format etcd plain.db
for value in canary-1 canary-2; do etcdctl put /private/password $value; done
describe changed

# The backup that etcdctl takes keeps secrets encrypted, and loses nothing.
etcdctl snapshot save ctl.db
etcdctl snapshot status ctl.db
says 1 '' grep -q canary ctl.db
serve_backup ctl.db
describe again
cmp "$work"/{changed,again}

says 1 "'/private/password' is encrypted" configsync snapshot save --format etcd here.db
prints_nothing find . -name 'here.db*' -o -name '.configsync-*'
configsync snapshot save --format etcd --decrypt here.db
same "$(stat -c %a here.db)" 600
etcdctl snapshot status here.db
replace_by etcdutl snapshot restore here.db
serve_etcd
describe back
cmp "$work"/{changed,back}
ETCDCTL_USER=bob:bobpw says 0 fourth etcdctl get /k/1

# etcd can take the trees apart, and a backup with a bumped revision comes back.
etcdctl compact --physical "$(etcdctl del --prefix /k/ -w json | jq .header.revision)"
etcdctl snapshot save last.db && etcdctl snapshot status last.db
replace_by etcdutl snapshot restore last.db --bump-revision 5000 --mark-compacted
serve_etcd
etcdctl snapshot save bumped.db
same "$(configsync snapshot status bumped.db -o json | jq .revision)" "$(etcdctl get a -w json | jq .header.revision)"

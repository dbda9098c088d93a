#!/usr/bin/env bash
# tier: quick
# needs: none
# The leader is killed. A running reconciler applies the next commit, and the old leader catches up after its restart.
# shellcheck source=Tests/CLITests/Members/members.sh
source "${0%/*}/../Members/members.sh"

propose() { (cd repository && echo "replicas: $1" >api.yaml && commit); }
find_leader() {
  for leader in 0 1 2; do
    ETCDCTL_ENDPOINTS=$(client_url $leader) etcdctl endpoint status -w json \
      | jq -e '.[0].Status | .leader == .header.member_id' && return
  done
}

for n in 0 1 2; do start $n; done
eventually is_whole
propose 3
background reconciler "$program" run --repo repository --interval 0.2
eventually has /api/replicas 3

eventually find_leader
stop "m$leader"
propose 5
eventually has /api/replicas 5

start "$leader"
eventually has_locally "$leader" /api/replicas 5
eventually is_whole
same "$(etcdctl get /api/replicas -w json | jq '.kvs[0].version')" 2

# Without a quorum, the last member ends the watch of a client that requires a leader, as etcdctl does.
# An election also ends it, so it may take several attempts to start.
is_watching() {
  if ! kill -0 "${pids[watch]-}"; then
    : >"$work/watch.log"
    ETCDCTL_ENDPOINTS=$(client_url 0) background watch etcdctl watch /api/replicas --rev 1
  fi
  grep -q PUT "$work/watch.log"
}
eventually is_watching
stop m1
stop m2
logs watch 'no leader'

#!/usr/bin/env bash
# tier: integration
# needs: none
# Only members that were restored from the same snapshot form a cluster.
# shellcheck source=Tests/CLITests/Members/members.sh
source "${0%/*}/members.sh"

restore() { # NUMBER SNAPSHOT
  rm -rf "m$1"
  says 0 restored configsync snapshot restore "$2" --name "m$1" --data-dir "m$1" --initial-cluster "$founders" \
    --initial-advertise-peer-urls "$(peer_url "$1")"
  start "$1" --initial-cluster-token restored
}

founders=${founders%%,*} start 0
for day in monday tuesday; do
  eventually configsync put /day $day
  says 0 saved configsync snapshot save $day --endpoints "$(client_url 0)"
done
stop m0

for n in 0 1; do restore $n monday; done
eventually has /day monday
restore 2 tuesday
ends m2 2
logs m2 'not restored from the same snapshot'

# Without any snapshot, a member gets the state of the others.
rm -r m2
start 2 --initial-cluster-token restored
eventually has_locally 2 /day monday
stop m0
start 0 --initial-cluster-token restored
eventually is_whole

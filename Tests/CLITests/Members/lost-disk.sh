#!/usr/bin/env bash
# tier: integration
# needs: none
# A member with an empty data directory never votes under its old id, and one command brings it back.
# shellcheck source=Tests/CLITests/Members/members.sh
source "${0%/*}/members.sh"

for n in 0 1 2; do start $n; done
eventually is_whole
says 1 'has not lost its data' configsync member recover m2

# Only m0 and m2 have the write. The empty m2 starts alone, and then meets only m1.
stop m1
eventually configsync put /acknowledged yes
stop m0
# A member that lacks only a leader still has its data, unlike one that waits with an empty directory.
eventually says 0 'no leader' curl -s "$(client_url 2)/v3/maintenance/status" -d '{}'
says 1 'has not lost its data' configsync member recover m2 --endpoints "$(client_url 2)"
stop m2
rm -r m2
start 2
logs m2 'waiting for more members'
start 1
ends m2 2
logs m2 "configsync member recover m2"

# The refusal holds while nobody else runs.
stop m1
start 2
ends m2 2
start 0
start 1
eventually has /acknowledged yes

# The member rejoins with unchanged flags, in the directory that was refused.
says 0 'replaced id' configsync member recover m2
start 2
eventually is_whole
eventually has_locally 2 /acknowledged yes

# The new id is protected in the same way, whatever the flags say.
stop m2
rm -r m2
for state in new existing; do
  start 2 --initial-cluster-state $state
  ends m2 2
  logs m2 "configsync member recover m2"
done
says 0 '"added"' configsync member recover m2 -o json
start 2 --initial-cluster-state existing
eventually is_whole
stop m0
eventually configsync put /after recovery

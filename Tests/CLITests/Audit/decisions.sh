#!/usr/bin/env bash
# tier: integration
# needs: none
# Every decision stays in the trail, under the name that the cluster has authenticated.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_plain --bcrypt-cost 4
echo 'size: 1' >app.yaml
publish
configsync suspend --by guest --reason early
says 0 'unverified name' configsync log --all
for user in root otto; do etcdctl user add "$user:pw"; done
configsync auth init --source acme --admin root --operator otto
configsync auth enable
export CONFIGSYNC_USER=otto:pw
configsync resume --reason one
commit
configsync reject "$(git rev-parse HEAD)" --by olga --reason two
etcdctl --user otto:pw put /.configsync/sources/acme/suspension \
  '{"suspended": true, "by": "olga", "reason": "three", "time": "2030-01-01T00:00:00Z"}'
says 1 'olga (signed in as otto)' configsync status
configsync resume --reason four
CONFIGSYNC_USER=root:pw configsync compact "$(configsync log --all -o json | jq '.[0].revision')"
same "$(configsync log --all -o json | jq -r '.[] | select(.decision) | "\(.decision) \(.user) \(.reason) \(.verified)"')" \
  'resume otto four true
reject olga (signed in as otto) two true
resume otto one true
suspend guest early false'
says 0 'cut short' configsync log --all -n 2 -o json
same "$(configsync show 3 -o json | jq -r .change.kind)" decision

# A second resume does not take back --force.
export CONFIGSYNC_USER=root:pw
change app.yaml s/1/2/
change app.yaml s/2/3/
says 0 '' configsync rollback --emergency --reason five
says 0 resumed configsync resume --force --reason six
says 0 resumed configsync resume --reason seven
says 0 '' apply
has /app/size 3

#!/usr/bin/env bash
# tier: slow
# needs: none
# A candidate's value is as protected as the live value: from each reader, and on disk.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

as() { CONFIGSYNC_USER=$1:pw configsync "${@:2}"; }
etcd_as() { ETCDCTL_USER=$1:pw etcdctl "${@:2}"; }
candidate_for() { etcd_as "$1" get ".candidate:$2" --print-value-only; } # USER KEY
password_is() { same "$(jq -r .password "$work/$1.json")" "$2"; }
bind_team() { # IDENTITIES
  cat >access.yaml <<END
apiVersion: configsync/v1
roles:
  records: [{prefix: /.configsync/, access: read}]
  support: [{prefix: /production/api/, access: read, secrets: false}]
  team: [{prefix: /production/api/, access: read}]
bindings:
  - {role: records, identities: [rita]}
  - {role: support, identities: [sam]}
  - {role: team, identities: [$1]}
END
}

start_store --bcrypt-cost 4
for user in root ci api web otto olga rita sam tom una; do etcdctl user add "$user:pw" >/dev/null; done
configsync auth init --source acme --admin root --reconciler ci --consumer api=/production/api/ \
  --reader web=/production/web/ --reader una=/production/ --operator otto --operator-without-secrets olga >/dev/null
configsync auth enable
export CONFIGSYNC_USER=root:pw ETCDCTL_USER=root:pw

# The members encrypt /private/ by its prefix, and the candidate of any encrypted key.
steps '{percent: 1, bake: 1s, approval: true}'
set_version v1
seal production/api.yaml password hush-live
echo 'token: hush-prefix-live' >private.yaml
bind_team tom
commit_as 'Add the first secrets'
apply >/dev/null
etcdctl put .candidate:/production/api/password hush-manual >/dev/null
same "$(candidate_for sam /production/api/password)" '(sealed)'
etcdctl del .candidate:/production/api/password >/dev/null

CONFIGSYNC_USER=ci:pw start_daemon
for name in api-{1,2}; do CONFIGSYNC_USER=api:pw start_instance "$name" --record-ttl 20s; done
eventually rollout /production/api/ --at-least 2
seal production/api.yaml password hush-next
echo 'token: hush-prefix-next' >private.yaml
propose v2
eventually phase_is approval
password_is api-1 hush-next
password_is api-2 hush-live

for user in tom otto una; do says 0 hush-next candidate_for $user /production/api/password; done
: >"$work/commands.log"
for user in sam olga; do
  same "$(candidate_for $user /production/api/password)" '(sealed)'
  same "$(candidate_for $user /production/api/version)" +v2
done
same "$(candidate_for olga /private/token)" '(sealed)'
for user in rita web; do says 1 'permission denied' candidate_for $user /production/api/version; done
for user in otto api tom; do says 1 'permission denied' etcd_as $user put .candidate:/production/api/version +v3; done
says 0 approval etcd_as rita get --prefix /.configsync/
says 0 approval as olga rollout status -o json
says 0 /production/api/version configsync get --prefix '' --keys-only
says 1 '' grep '^\.candidate:' "$work/commands.log"

# A revoked permission ends for candidates, too.
etcdctl role revoke-permission reader-/production/ /production/ --prefix >/dev/null
says 1 'permission denied' candidate_for una /production/api/password

configsync snapshot save "$work/backup" >/dev/null
as otto rollout approve "$head"
goes_live
eventually password_is api-2 hush-next

# An operator can abort without permission to write candidates.
seal production/api.yaml password hush-aborted
propose v3
eventually password_is api-1 hush-aborted
as olga rollout abort "$head" --reason 'wrong password'
eventually password_is api-1 hush-next
eventually is_clean
revert "$head"
goes_live

# Tom would still be able to read the candidate of a commit that removes him.
stop daemon
bind_team sam
seal production/api.yaml password hush-without-tom
commit_as 'Remove Tom, and rotate the password'
says 1 "'tom' loses access to '/production/api/password'" apply
is_clean

says 1 '' grep -rla hush- "$work"/{data,backup,*.log}

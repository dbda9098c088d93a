#!/usr/bin/env bash
# tier: slow
# needs: namespaces
# Removals and replaced passwords outlast restores and rebuilds, and mistakes in `bootstrap user` and `restore` change nothing.
# Tests/Manual/production.checks runs the hosts' scripts.
[ -n "${HAS_OWN_NETWORK:-}" ] || HAS_OWN_NETWORK=1 exec unshare -rn bash "$0" "$@"
ip link set lo up
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
unset CONFIGSYNC_ENDPOINTS
dir=$work/prod
bootstrap() { configsync bootstrap "$@" --dir "$dir"; }
unit() { # NAME ARGUMENT...
  local settings
  mapfile -t settings < <(grep ^CONFIGSYNC "$work/etc/$1.env")
  background "$1" env -C "$work/etc" "${settings[@]}" CONFIGSYNC_CONTEXTS_FILE=/dev/null "$program" "${@:2}"
}
boot() { # FLAG...
  mkdir -p "$work/etc"
  cp "$dir"/{ca.pem,ca.crl} "$dir"/common/* "$dir"/hosts/127.0.0.1/* "$work/etc"
  sed -i "s|/etc/configsync|$work/etc|g" "$work"/etc/*.{env,yaml}
  unit member server --data-dir "$work/data" --bcrypt-cost 4 "$@"
  unit run run --config run.yaml --lease-ttl 5s
  eventually configsync check --members-only
}
lose_data() { stop run && stop member && rm -r "$work/data"; }
restore_from() { # SNAPSHOT
  local token
  token=$(sed -n 's/^token=//p' "$dir/restore/127.0.0.1.sh")
  grep -qx "CONFIGSYNC_INITIAL_CLUSTER_TOKEN=$token" "$dir/hosts/127.0.0.1/member.env"
  says 0 restored configsync snapshot restore "$1" --data-dir "$work/data" --name 127.0.0.1 \
    --initial-advertise-peer-urls https://127.0.0.1:2380 --initial-cluster-token "$token"
}
signs_in() { configsync auth user show "${1%%:*}" --user "$1"; } # USER:PASSWORD

echo 'prefix: /acme/' >>configsync.yaml
echo 'size: 1' >api.yaml
seal api.yaml password canary-secret
commit
background git "$(git --exec-path)/git-daemon" --listen=127.0.0.1 --export-all --base-path="$work"
says 0 'install scripts' bootstrap --hosts 127.0.0.1 --repo git://127.0.0.1/repository --secret-key "$key"
says 1 "bootstrap finish" bootstrap user add cara --role api
boot
says 0 'is healthy' bootstrap finish
first_password=$(cat "$dir/console-password")

says 1 "define it under 'roles'" bootstrap user add cara --role api
printf 'apiVersion: configsync/v1\nroles:\n  api: [{prefix: /acme/, access: read}, {prefix: /.configsync/sources/, access: read}]\n' >access.yaml
says 1 "did you mean 'api'" bootstrap user add cara --role apis
says 1 'uses the name' bootstrap user add admin --role api
test ! -e "$dir/users"
says 0 'role root' bootstrap user add cara --role api
says 0 'already has the role' bootstrap user add cara --role api
echo 'owners: {/: [ada@example.com], /acme/api/: [ada@example.com, Cara@example.com]}' >>configsync.yaml
commit
eventually configsync sync
as_cara() { CONFIGSYNC_CONTEXTS_FILE=$dir/users/cara/contexts.yaml configsync "$@"; }
prints_exactly canary-secret as_cara get /acme/api/password
says 1 'access.yaml' as_cara sync

# Her own file keeps its other contexts, and doesn't depend on the directory that she was sent.
own() { CONFIGSYNC_CONTEXTS_FILE=$work/cara/contexts.yaml configsync "$@"; }
cp -r "$dir/users/cara" "$work/download"
says 0 '' own context add home --endpoints http://127.0.0.1:1
says 0 prod own context import "$work/download"
says 0 prod own context import "$work/download"
rm -r "$work/download"
prints_exactly canary-secret own get /acme/api/password --context prod
same "$(own context list -o json | jq -c '[.contexts[].name]')" '["home","prod"]'
prints_nothing find "$work/cara/credentials" -name '*.key' -perm /077

# A certificate in its last days is announced to its holder and to the administrator.
cp "$dir/users/cara/cara.pem" "$work/cara.pem"
"${0%/*}/../backdate.sh" "$dir/users/cara/cara" "$dir/ca" 3
says 0 'your certificate' as_cara get /acme/api/size
says 1 'the certificate users/cara/cara.pem expires' configsync check
cp "$work/cara.pem" "$dir/users/cara/cara.pem"
says 0 'added user' configsync auth user add bob --new-password old-phrase
for user in gone renewed; do says 0 'added user' configsync auth user add $user --new-password old-phrase; done
says 0 saved configsync snapshot save "$work/backup"

for name in carla spiffe://prod/user/carla; do says 2 'is locked out, but it is no user' bootstrap user remove $name; done
# A shared access.yaml makes the other cluster's names users here.
says 0 'added user' configsync auth user add spiffe://staging/user/cara --no-password
says 2 "also lock out 'spiffe://prod/user/cara'" configsync auth user lock spiffe://staging/user/cara
says 0 'added user' configsync auth user add cara --new-password namesake
says 1 'both' bootstrap user remove cara
for user in cara gone renewed; do says 0 'deleted user' configsync auth user delete $user; done
says 0 'added user' configsync auth user add renewed --new-password new-phrase
says 1 'needs the user' bootstrap user remove spiffe://prod/user/reconciler
says 0 "Cara@example.com from 'owners' at configsync.yaml:4" bootstrap user remove cara --email cara@example.com
grep -qx '  /acme/api/password' "$work/commands.log"
grep -q 'binding to api at access.yaml:' "$work/commands.log"
says 1 '' as_cara get /acme/api/password
(cd / && says 0 'access.yaml of the source acme' bootstrap user remove cara)
says 0 'added user' configsync auth user add oidc:eve --no-password
says 0 'groups are unknown' bootstrap user remove oidc:eve
says 0 changed configsync auth user password bob --new-password new-phrase
says 0 changed configsync auth user password operator --new-password second-phrase

# A restore replaces a token that was edited. `finish` doesn't take the old cluster for the restored one.
echo garbage >"$work/garbage"
says 1 '' bootstrap restore "$work/garbage"
test ! -e "$dir/restore"

# Neither a copy of the directory nor another cluster's snapshot is restored by accident.
cp -a "$dir" "$work/copy"
says 1 'add --force' configsync bootstrap restore "$work/backup" --dir "$work/copy" --hosts 127.0.0.2
diff -r "$dir" "$work/copy"
says 0 'was not saved' configsync bootstrap restore "$work/backup" --dir "$work/copy" --force
says 0 '' configsync bootstrap --dir "$work/staging" --hosts 127.0.0.3 --repo git://127.0.0.1/repository --secret-key "$key"
configsync context use prod
sed -i 's/"generated",/"running",/; s/"generated"$/"running"/' "$work/staging/bootstrap.json"
says 1 'has no user spiffe://staging/user/admin' configsync bootstrap restore "$work/backup" --dir "$work/staging"
test ! -e "$work/staging/restore"
sed -i 's/CLUSTER_TOKEN=.*/CLUSTER_TOKEN=restored-1/' "$dir/hosts/127.0.0.1/member.env"
mkdir "$dir/restore"
cp "$work/backup" "$dir/restore/monday.snapshot"
says 0 'restore scripts' bootstrap restore "$dir/restore/monday.snapshot"
shellcheck --exclude SC2317 "$dir/restore/127.0.0.1.sh"
cmp "$work/backup" <(sed -n "s/^{ receive '\(.*\)'; }$/\1/p" "$dir/restore/127.0.0.1.sh" | base64 -d)
says 1 'have not been restored' bootstrap finish --timeout 1s
lose_data
restore_from "$work/backup"
boot
cp "$dir/permissions.json" "$work/saved.json"
for command in check status; do says 1 permissions_outdated configsync $command -o json; done
cmp "$dir/permissions.json" "$work/saved.json"
says 1 'configsync resume --context prod --source acme' bootstrap finish
prints_exactly monday.snapshot ls "$dir/restore"
says 0 'cara  (locked out)' configsync auth user list
for user in bob gone renewed; do says 1 'authentication failed' signs_in $user:old-phrase; done
says 1 '' signs_in "operator:$first_password"
says 0 operator-acme signs_in operator:second-phrase
says 0 '' configsync resume --reason Restored
eventually configsync check

# A refused commit doesn't fail `finish`, which also notices that someone else has replaced the console's password.
echo 'size: [' >api.yaml && commit
says 1 '' configsync sync
says 0 '' configsync cert issue second --dir "$dir"
says 0 '' configsync auth init --source acme --prefix /acme/ --admin spiffe://prod/user/second
says 0 changed configsync auth user password operator --new-password third-phrase --cert "$dir/second.pem" --key "$dir/second.key"
says 0 'the cluster is set up' bootstrap finish
git revert --no-edit HEAD >/dev/null
lose_data
boot --initial-cluster-state new
says 0 'the console has a new password' bootstrap finish
says 1 '' signs_in operator:second-phrase
says 0 operator-acme signs_in "operator:$(cat "$dir/console-password")"

# A removal during an outage reaches the restored cluster, and `finish` insists on the revocation before it offers to resume.
says 0 issued bootstrap user add dan --role api
says 0 saved configsync snapshot save "$work/later"
lose_data
says 0 'restore scripts' bootstrap restore "$work/later"
cp "$dir/ca.crl" "$work/earlier.crl"
says 2 "can't be reached" bootstrap user remove unsaved
says 2 'the restore scripts lack this change' bootstrap user remove dan
restore_from "$work/later"
boot
cp "$work/earlier.crl" "$work/etc/ca.crl"
eventually says 1 'still accepts a certificate that was revoked' bootstrap finish --timeout 1s
says 0 'dan  (locked out)' configsync auth user list
cp "$dir/ca.crl" "$work/etc/ca.crl"
says 1 'configsync resume' bootstrap finish

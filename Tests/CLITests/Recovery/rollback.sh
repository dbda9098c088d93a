#!/usr/bin/env bash
# tier: quick
# needs: none
# An operator rolls back by revision, with and without a clone, in the repository that `init` writes.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
replicas() { sed -i "s/^replicas: .*/replicas: $1/" config/production/api.yaml && commit && git push -q; }
sync() { configsync apply --repo "$work/origin.git" --rev live "$@" >/dev/null; }
url=git://127.0.0.1:${ports[2]}/origin.git

configsync init "$work/clone" >/dev/null
cd "$work/clone"
git checkout -q -B live
commit
# The remote's HEAD names a branch that does not exist.
git init -q --bare -b unused "$work/origin.git"
git remote add origin "$work/origin.git"
git push -qu origin live
# `git daemon` would fork this program, which then outlives the scenario.
background git "$(git --exec-path)/git-daemon" --export-all --enable=receive-pack --base-path="$work" --listen=127.0.0.1 --port="${ports[2]}"
eventually git ls-remote "$url"
serve_plain
sync --source shop
good=$(revision_of /production/api/replicas)

# Commands that name no source mean the only one.
replicas 1
sync
says 0 'source shop is suspended' configsync suspend --reason incident
says 0 'source shop is resumed' configsync resume --reason over
bad=$(revision_of /production/api/replicas)

cd "$work"
says 2 '--push is required' configsync rollback "$bad" --repo "$url"
says 2 'no commit was applied at revision' configsync rollback $((bad + 1)) --repo "$url" --push
says 2 'name one with --branch' configsync rollback HEAD --repo "$url" --push --endpoints "http://127.0.0.1:${ports[3]}"
says 0 pushed configsync rollback "$bad" --repo "$url" --push
sync
has /production/api/replicas 3
says 0 pushed configsync rollback --to "$bad" --repo "$url" --push --git-user unused
sync
has /production/api/replicas 1
says 1 '' compgen -G "$TMPDIR/configsync-*/clone"

# A clone that is behind can't undo a revision that it lacks.
cd "$work/clone"
says 2 'does not contain' configsync rollback "$(revision_of /production/api/replicas)"
git pull -q
says 0 pushed configsync rollback --to "$good" --push
sync
has /production/api/replicas 3

# A retired value of `rollbacks` blocks nothing.
echo 'rollbacks: checked' >>configsync.yaml
commit
says 0 "'rollbacks: checked' no longer has an effect" configsync validate
replicas 1
sync
says 0 pushed configsync rollback HEAD --push
sync
has /production/api/replicas 3

# An earlier refused change would come along with the revert.
replicas 7
echo 'a: 1' >config/production/extra.yaml && commit && git push -q
says 1 '' sync
says 1 'would refuse this rollback' configsync rollback HEAD --push
git rm -q config/production/extra.yaml
replicas 3
sync

# A reconciler that follows the remote's HEAD shares its source with a clone on that branch, and no other.
git -C "$work/origin.git" symbolic-ref HEAD refs/heads/live
configsync source remove shop --yes --reason 'to start over' >/dev/null
configsync apply --repo "$url" >/dev/null
git clone -q "$url" "$work/second"
says 0 '' configsync plan --repo "$work/second"
git -C "$work/second" checkout -q -b experiment
says 1 "follows the branch 'HEAD'" configsync apply --repo "$work/second"

# Only the history tells a manual rollback from any other large step, so a working tree is just warned.
replicas 1
sed -i 's/^replicas: .*/replicas: 3/' config/production/api.yaml
says 0 'warning: replicas may at most double' configsync validate
sed -i 's/^replicas: .*/replicas: 4/' config/production/api.yaml
commit
says 1 'at most double' configsync validate --rev HEAD

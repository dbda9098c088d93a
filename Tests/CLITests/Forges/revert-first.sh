#!/usr/bin/env bash
# tier: slow
# needs: gitea
# With a real Gitea: a plain `git revert` passes a broken main, a freeze and another team's approval, and publishes nothing else.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Forges/provider.sh
source "$project/Tests/CLITests/Forges/provider.sh"
push() { git push -q origin main 2>/dev/null; }
ship() { commit && push && { configsync sync >/dev/null || true; }; }
keys() { etcdctl get --prefix /production/ && etcdctl get --prefix /staging/; }
awaits_approval() { configsync rollout status -o json | grep -q '"approval"[^:]*$'; }

echo 'fee: 1' >config/production/payments.yaml
echo 'rollout: {folders: [/production/payments/], steps: [{percent: 1, bake: 2s, approval: true}]}' >>configsync.yaml
commit && push
serve_plain
# Only `sync` makes the reconciler poll.
reconcile --interval 1h
eventually has /production/payments/fee 1
background payments "$program" render --prefix /production/payments/ --out "$work/payments.json"
rollout /production/payments/
good=$(keys)

# The freeze is 90 to 150 seconds away, so the bake of 30 seconds ends before it.
echo "freeze: [{cron: '$(date -u -d '150 seconds' '+%-M %-H') * * *', duration: 1m}]" >>configsync.yaml && commit
sed -i 's/^replicas: .*/replicas: 1/' config/production/api.yaml && ship
bad=$(git rev-parse HEAD)
revision=$(revision_of /production/api/replicas)
echo 'fee: 2' >config/production/payments.yaml && ship
payments=$(git rev-parse HEAD)
eventually awaits_approval
echo 'size: [' >config/staging/cache.yaml && ship
eventually says 1 frozen configsync sync

GIT_AUTHOR_NAME=Bob git revert --no-edit "$bad" >/dev/null && push
says 0 live configsync sync
same "$(keys)" "$good"
explanation="rolls back revision $revision ahead of waiting commits during a freeze"
says 0 "$explanation" configsync log -n 1
says 0 "$explanation" configsync blame /production/api/replicas
says 0 Bob configsync blame /production/api/replicas
says 0 '' configsync wait HEAD
says 1 cache.yaml configsync status
eventually has_status HEAD 'success: '
restored=$(revision_of /production/api/replicas)

echo 'size: 2' >config/staging/cache.yaml && ship
eventually says 1 rollout configsync sync
eventually awaits_approval
configsync rollout approve "$payments"
says 0 '' configsync wait "$payments"
has /production/payments/fee 2
says 0 '' configsync wait HEAD
same "$(revision_of /production/api/replicas)" "$restored"
says 0 '' configsync plan --source default --detailed-exitcode
eventually configsync status

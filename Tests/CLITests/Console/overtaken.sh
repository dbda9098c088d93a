#!/usr/bin/env bash
# tier: slow
# needs: gitea
# A revert that went first has two revisions. The second has the keys of the commit that it passed, and its own rollback.
# shellcheck source=Tests/CLITests/Console/gitea-source.sh
source "${0%/*}/gitea-source.sh"
serve_provider never
set_rules none
echo 'fee: 1' >payments.yaml
echo 'rollout: {folders: [/payments/], withoutConsumers: pass, steps: [{percent: 50, bake: 1s, approval: true}]}' >>configsync.yaml
follow_provider
echo 'replicas: 2' >prod.yaml && commit && git push -q && goes_live
harmful=$(git rev-parse HEAD)
echo 'fee: 2' >payments.yaml && git commit -qam 'Raise the fee' && git push -q
staged=$(git rev-parse HEAD)
eventually answers 'rollout?source=acme' .rollout.phase approval
git revert --no-edit "$harmful" >/dev/null && git push -q
eventually has /prod/replicas 1
configsync rollout approve "$staged"
eventually has /payments/fee 2

changed_files() { gitea_api ada GET "repos/ada/config/pulls/$number/files" | jq -r '.[].filename'; }
propose "to=revert:$(revision_of /prod/replicas)"
same "$(changed_files)" prod.yaml
propose "to=revert:$(revision_of /payments/fee)"
same "$(changed_files)" payments.yaml
says 0 'Raise the fee' ask commits

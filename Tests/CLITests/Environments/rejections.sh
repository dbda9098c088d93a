#!/usr/bin/env bash
# tier: integration
# needs: none
# A change of staging must not publish a commit that production has rejected.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
mkdir staging production
echo 'v: 1' | tee staging/api.yaml >production/api.yaml && commit
git init -q --bare -b main "$work/origin.git"
git remote add origin "$work/origin.git" && git push -qu origin main
serve_plain
for name in staging production; do
  background $name "$program" run --repo "$work/origin.git" --interval 1h --source $name --only /$name/ --access ignore
  eventually has /$name/api/v 1
done
# A revert undoes a commit in both sources, so the branch is all that it needs.
echo 'v: 0' | tee staging/api.yaml >production/api.yaml && commit && git push -q
for name in staging production; do configsync sync --source $name >/dev/null; done
says 2 'choose one with --source' configsync rollback HEAD --push --dry-run
says 0 '/staging/api/v: 0 → 1' configsync rollback HEAD --push --branch main --dry-run

echo 'v: 2' >staging/api.yaml && commit
staged=$(git rev-parse HEAD)
echo 'v: 666' >production/api.yaml && commit
configsync reject "$(git rev-parse HEAD)" --source production --reason wrong >/dev/null
git push -q
configsync sync --source staging >/dev/null

says 0 '/staging/api/v: 2 → 0' configsync rollback "$staged" --source staging --push --dry-run
says 0 'applied as revision' configsync set staging/api/v 3 --push --wait
says 1 'reject --undo' configsync sync --source production
has /production/api/v 0
says 2 'requires --to' configsync rollback "$staged" --shared

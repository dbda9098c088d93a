#!/usr/bin/env bash
# tier: integration
# needs: none
# A rollback never undoes other commits of a revision unasked, and a pull request that waits doesn't block it.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
set_value() { echo "$2" >"$1.yaml" && commit && git rev-parse HEAD; } # FILE TEXT

serve_plain
echo 'apiVersion: configsync/v1' >configsync.yaml
echo 'a: 1' >api.yaml && echo 'a: 1' >web.yaml && publish
draft=$(set_value api 'a: 300')
bystander=$(set_value web 'a: 2')
fix=$(set_value api 'a: 30')
apply >/dev/null
for commit in "$draft" "$fix"; do
  says 0 $'/api/a: 30 → 1\n0 added, 1 changed' configsync rollback "$commit" --dry-run
  says 0 $'/api/a: 30 → 1\n0 added, 1 changed' configsync rollback "$commit" --emergency --dry-run
done
says 1 'never live: /api/a' configsync rollback --to "$bystander" --dry-run
says 0 '30 → 300' configsync rollback --to "$bystander" --dry-run --force

bad=$(set_value api 'a: 0')
apply >/dev/null
revision=$(revision_of /api/a)
set_value cache 'size: [' >/dev/null
git switch -qc topic
git revert --no-edit "$bad" >/dev/null
set_value web 'a: 3' >/dev/null
git switch -q main && git merge -q --no-ff --no-edit topic
says 1 refused apply
has /api/a 0
configsync rollback "$revision" >/dev/null
says 0 '1 applied' apply
has /api/a 30
has /web/a 2

# The keys of one commit return to their values before the revision, even past a broken branch.
git rm -q cache.yaml && echo 'a: 2' >web.yaml && printf 'a: 30\nb: 1\n' >api.yaml && publish
set_value api $'a: 500\nb: 2' >/dev/null
fix=$(set_value api $'a: 5\nb: 2')
apply >/dev/null
set_value cache 'size: [' >/dev/null
says 0 'return to their values before revision' configsync rollback "$fix"
says 0 '1 applied' apply
has /api/a 30
has /api/b 2

# So they do in an emergency, and correcting drift leaves the other commit's key alone.
git rm -q cache.yaml && publish
set_value api $'a: 600\nb: 3' >/dev/null
fix=$(set_value api $'a: 6\nb: 3')
apply >/dev/null
configsync rollback "$fix" --emergency --reason incident >/dev/null
says 1 suspended apply
has /api/a 30
has /api/b 3
configsync rollback "$fix" >/dev/null
apply >/dev/null
has /api/a 30
has /api/b 3

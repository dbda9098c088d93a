#!/usr/bin/env bash
# tier: integration
# needs: none
# A rollback never undoes other commits of a revision unasked, and a pull request that waits doesn't block it.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
set_value() { echo "$2" >"$1.yaml" && commit && git rev-parse HEAD; } # FILE TEXT

serve_plain
printf 'apiVersion: configsync/v1\nrollbacks: always\noverwritten: skip\n' >configsync.yaml
echo 'a: 1' >api.yaml && echo 'a: 1' >web.yaml && publish
set_value api 'a: 300' >/dev/null
bystander=$(set_value web 'a: 2')
fix=$(set_value api 'a: 30')
apply >/dev/null
says 1 'It went live with other commits' configsync rollback "$fix" --dry-run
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

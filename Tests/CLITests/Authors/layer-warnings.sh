#!/usr/bin/env bash
# tier: integration
# needs: none
# validate, plan and set warn about the same changes of layers, and accept the same consent.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

mkdir -p base staging
echo 'layers: {staging: [base]}' >>configsync.yaml
printf 'host: localhost\ntimeout: 5\n' >base/db.yaml
echo 'host: db.staging' >staging/db.yaml
echo 'size: 1' >base/cache.yaml
echo 'size: 2' >staging/cache.yaml
commit
base=$(git rev-parse HEAD)

says 0 "'timeuot' overrides nothing" configsync set --new staging/db/timeuot 9 --dry-run

git switch --quiet --create change
sed -i 's/host:/server:/' base/db.yaml
rm staging/cache.yaml
check_all() { # EXIT_CODE TEXT
  says "$1" "$2" configsync validate --strict --rev HEAD --base main
  says "$1" "$2" configsync validate --strict --rev HEAD --base "$base"
}
for code in key.orphaned layer.removed; do says 1 "[$code]" configsync validate --strict; done
commit
# The warnings belong to the pull request, not to its latest commit.
echo 'size: 3' >base/queue.yaml && commit
for code in key.orphaned layer.removed; do
  check_all 1 "[$code]"
  says 1 "[$code]" configsync plan --base main
done

git commit --quiet --allow-empty -m 'Confirm the removals' --trailer 'Configsync-Allow-Prune: true'
echo 'size: 4' >base/mail.yaml && commit
check_all 0 'valid: '
: >"$work/commands.log"
says 1 "1 changed" configsync plan --base main
says 1 '' grep warning "$work/commands.log"

#!/usr/bin/env bash
# tier: integration
# needs: none
# validate, plan and set report the same changes of layers, and accept the same consent.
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

echo 'size: 5' >base/queue.yaml
git commit --quiet --all -m 'Confirm the removals' --trailer 'Configsync-Allow-Prune: true'
echo 'size: 4' >base/mail.yaml && commit
check_all 0 'valid: '
: >"$work/commands.log"
says 1 "1 changed" configsync plan --base main
prints_exactly "configsync: warning: to be squashed, the pull request must have '[allow-prune]' in its title" \
  grep warning "$work/commands.log"

# Each pull request is flagged against a main that has moved, unless it gives its consent.
flags() { # DIAGNOSTIC
  commit
  says 1 "[$1]" configsync validate --strict --rev HEAD --base main
  says 1 "[$1]" configsync plan --base main
  git commit --quiet --amend -m 'Intended [allow-prune]'
  says 0 '' configsync validate --strict --rev HEAD --base main
}
git switch --quiet --create override main
git switch --quiet main && sed -i s/timeout/deadline/ base/db.yaml && commit
git switch --quiet override && echo 'timeout: 60' >>staging/db.yaml
flags key.orphaned
# A branch that has merged main to be up to date is still flagged, until it is corrected.
git commit --quiet --amend -m Override && git merge --quiet --no-edit main
says 1 '[key.orphaned]' configsync validate --strict --rev HEAD --base main
sed -i s/timeout/deadline/ staging/db.yaml && commit
says 0 '' configsync validate --strict --rev HEAD --base main

git switch --quiet main && mkdir large && echo 'size: 50' >large/queue.yaml && echo 'size: 4' >base/mail.yaml
sed -i 's/\[base\]/[base, large]/' configsync.yaml
echo 'files: [{match: "*/cache.yaml", schema: .cache.json}]' >>configsync.yaml
echo '{"properties": {"size": {"type": "integer"}}}' >.cache.json && commit
git switch --quiet --create unlisted && sed -i 's/, large//' configsync.yaml && git rm -rq large
flags layer.removed

# No waiver hides a value that the running code may reject, but neither a pull request nor a rollback fails for it.
git switch --quiet --create retyped main
sed -i s/integer/string/ .cache.json && sed -i 's/size: .*/size: large/' {base,staging}/cache.yaml
commit
says 0 '[schema.incompatible]' configsync validate --strict --rev HEAD --base main
git commit --quiet --amend -m 'Intended [allow-prune]'
says 1 '[schema.incompatible]' configsync plan --base main
says 0 '[schema.incompatible]' configsync rollback HEAD
says 0 'size: 2' cat staging/cache.yaml

# A layer may also count through a document's field, or through a null.
for layer in 'document size: 50' 'leaf size: null'; do
  clone="$work/${layer%% *}"
  git init --quiet --initial-branch main "$clone" && cd "$clone"
  mkdir base large production
  printf 'apiVersion: configsync/v1\nencode: %s\nlayers: {production: [base, large]}\n' "${layer%% *}" >configsync.yaml
  echo 'size: 5' >base/api.yaml && echo "${layer#* }" >large/api.yaml
  echo 'notes: {example.com/owner: a}' >production/api.yaml && commit
  git switch --quiet --create unlisted && sed -i 's/, large//' configsync.yaml && git rm -rq large
  flags layer.removed
done

# A new name beside one with a slash doesn't become a map.
says 1 'notes/example.com%2Fteam' configsync set production/api/notes/example.com/team b --new

# Nor does a mistyped environment become a file that no entry of compose reads.
printf 'apiVersion: configsync/v1\ncompose: [{key: "{env}/api", files: [base/api.yaml, "env/{env}.yaml"]}]\n' >configsync.yaml
mkdir env && git mv production/api.yaml env/production.yaml && commit
says 1 'env/{env}.yaml' configsync set prd/api/size 2 --new

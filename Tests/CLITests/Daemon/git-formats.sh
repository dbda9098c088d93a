#!/usr/bin/env bash
# tier: slow
# needs: newest-git
# Clones in the formats of a current Git are validated, applied and rolled back like any other.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
PATH=$project/.build-etcd/git/bin:$PATH

mkdir production
echo 'replicas: 3' >production/api.yaml
commit
cd "$work"
git clone -q --ref-format=reftable repository reftable
git clone -q -c feature.manyFiles=true repository many-files
git clone -q repository primary
git -C primary worktree add -q --relative-paths ../linked

for clone in reftable many-files primary linked; do
  cd "$work/$clone"
  echo 'replicas: [' >production/api.yaml
  git add -A
  says 1 production/api.yaml configsync validate
  echo 'replicas: 0' >production/api.yaml
  commit
  says 0 'valid: 1 file' configsync validate --rev HEAD --base origin/main
  says 0 Revert configsync rollback HEAD
  holds production/api.yaml 'replicas: 3'
  prints_nothing git status --porcelain
done

serve_plain
configsync apply --repo "$work/reftable" >/dev/null
has /production/api/replicas 3

# A watch outlives a state that it can't read.
cd "$work/primary"
background watch "$program" validate --watch
logs watch 'valid: 1 file'
echo '*.json working-tree-encoding=UTF-17' >.gitattributes
echo '{}' >production/new.json
logs watch "can't be decoded as UTF-17"
rm .gitattributes
logs watch 'valid: 2 files'

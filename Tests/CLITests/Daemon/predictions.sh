#!/usr/bin/env bash
# tier: slow
# needs: none
# The checks of a pull request that is behind main, and the commands that errors recommend.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

printf 'files: [{match: api.yaml, schema: .api.json}]\nprune: {maxDeletes: 0}\n' >>configsync.yaml
echo '{"properties": {"token": {"minLength": 4}}}' >.api.json
echo 'port: 80' >api.yaml
echo 'size: 1' >cache.yaml
seal api.yaml token a-long-token
serve
publish
git switch -qc topic
sed -i 's/port: 80/port: 81/' api.yaml
commit
git switch -q main
change cache.yaml s/1/2/
says 1 '0 added, 1 changed' configsync plan --rev topic --base main
says 1 'api.yaml:1:1' configsync plan --rev topic --base main -o markdown
says 1 '0 added, 1 changed' configsync diff main...topic

git rm -q cache.yaml
commit
says 1 prune.limit apply
says 1 "configsync show $(git rev-parse --short=9 HEAD)" configsync status
says 0 prune.limit configsync show HEAD
says 1 prune.limit configsync validate --rev topic --base main
says 0 valid configsync validate --rev topic --base "$(git rev-parse main)"
sed -i 's/port: 80/port: 82/' api.yaml
commit
says 1 'conflicts with main' configsync validate --rev topic --base main

for name in HEAD:api.yaml HEAD; do
  id=$(git rev-parse "$name")
  short=$(git rev-parse --short HEAD)
  chmod u+w ".git/objects/${id::2}/${id:2}"
  truncate -s -12 ".git/objects/${id::2}/${id:2}"
  says 2 '' timeout "${PATIENCE:-240}" "$program" validate --rev "$short"
done

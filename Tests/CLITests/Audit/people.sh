#!/usr/bin/env bash
# tier: slow
# needs: none
# All commands name the same author of a merge, and lead to the commit behind a problem.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

as() { GIT_AUTHOR_NAME=$1 GIT_AUTHOR_EMAIL=$1@example.com "${@:2}"; }
author_is() { same "$(configsync blame "$1" -o json | jq -r '.[0].change.author')" "$2"; }

# The first author is beyond the depth of the reconciler's mirror.
printf 'size: 1\nhosts:\n- c\n- d\n- e\n- f\n' >app.yaml
as Eve commit
for count in {1..70}; do
  echo "count: $count" >other.yaml
  commit
done
serve
background reconciler "$program" run --repo "file://$PWD" --rev main
eventually author_is /app/size Eve
stop reconciler

git switch -qc topic
echo '- g' >>app.yaml
as Cy commit
git switch -q main
as Bo change app.yaml '/^hosts/a- b'
as Robot git merge -q topic -m 'Merge pull request #7 from acme/topic' -m 'Add a host'
says 0 'Cy  Add a host' apply
author_is /app/hosts Cy
same "$(configsync status -o json | jq -c '[.sources[0].author, .events[0].by, .events[0].message]' || true)" '["Cy","Cy","Add a host"]'
good=$(git rev-parse HEAD)

# shellcheck disable=SC2016  # The check expands the variable.
background service "$program" render --prefix /app/ --out "$work/app.json" --check 'jq -e ".size < 9" "$CONFIGSYNC_FILE"'
rollout /app/
runs() { same "$(configsync status -o json | jq -r '.consumers[0].commits.running.commit' || true)" "$1"; }
says 0 '' configsync put /app/size 3
eventually runs null
says 0 '' apply
eventually runs "$good"
change app.yaml 's/size: 1/size: 9/'
bad=$(git rev-parse HEAD)
change other.yaml s/70/71/
says 1 "rejected ${bad:0:9}" rollout /app/
says 1 "configsync rollback $(revision_of /app/size)" configsync status
runs "$good"

echo 'typo: [' >typo.yaml
as Dee commit
commit
says 1 refused apply
same "$(configsync status -o json | jq -r '.sources[0].brokenBy' || true)" "$(git rev-parse HEAD^)"

#!/usr/bin/env bash
# tier: integration
# needs: none
# `get`, `watch` and `wait` serve scripts.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
printf 'a: 1\nb: {c: "it'\''s"}\n' >app.yaml
publish
first=$(revision_of /app/a)
same "$(sh -c "$(configsync get --prefix /app/ -o env)"'; echo "$A $B_C"')" "1 it's"
same "$(configsync get /app/a -o env)" "A='1'"
same "$(configsync get --prefix / -o yaml)" $'app:\n  a: 1\n  b:\n    c: "it\'s"'
same "$(configsync get /app/a -o json)" '{"keys":{"/app/a":"1"},"types":{"/app/a":"number"}}'

change app.yaml 's/a: 1/a: 2/'
watch() { configsync watch --prefix /app/ --from-revision "$first" --count 2 "$@"; }
same "$(watch -- sh -c 'echo $CONFIGSYNC_REVISION $(jq ".changes | length")' | xargs)" "$first 2 $(revision_of /app/a) 1"
says 1 "resume with --from-revision $first" watch -- false
says 2 'watch takes one key' watch /other/

says 0 "the store has revision $first" configsync wait "$first"
says 2 'after 100ms' configsync wait 999 --timeout 100ms
# The check holds the consumer back while the gate is closed.
background render "$program" render --prefix /app/ --out "$work/app.json" --command-timeout 1h \
  --check "while [ -e $work/gate ]; do sleep 0.05; done"
rollout /app/
eventually says 2 'expected 2 consumers of /app/, found 1' rollout /app/ --at-least 2 --timeout 1s
touch "$work/gate"
echo 'a: 1' >other.yaml
publish
says 0 '1 of 1' rollout /
change app.yaml '/^b/d'
eventually says 2 'still waiting for 1 consumer' rollout / --timeout 1s
rm "$work/gate"
rollout /
# A consumer that is about to use an added key does not have its revert.
touch "$work/gate"
change app.yaml '$a bad: 1'
eventually says 0 pending configsync status -o json
change app.yaml '$d'
eventually says 2 'still waiting for 1 consumer' rollout / --timeout 1s
rm "$work/gate"
configsync put /by-hand 1
configsync compact "$(revision_of /by-hand)"
rollout /

removed=$(git rev-parse HEAD)
git reset -q --hard HEAD~
apply --accept-rewrite
says 1 'was removed when the branch was rewritten' configsync wait "$removed"
says 0 'has later commits' configsync wait "$(git rev-parse HEAD~)"

# `wait` may begin before the reconciler has the commit.
echo '{' >other.yaml
commit
background wait rollout /
says 1 '' apply
ends wait 1
logs wait 'was refused'

#!/usr/bin/env bash
# tier: integration
# needs: none
# Sealed values merge, revert, move and rotate with the real Git.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
opened() { configsync secret open "$@" --secret-key "$key"; }
count_new() { opened app.yaml | awk '/"new/ { n++ } END { print n + 0 }'; }

for n in {0..9}; do seal app.yaml "s$n" "old $n"; done
commit
git checkout -q -b other
seal app.yaml s4 theirs; commit
git checkout -q main
seal app.yaml s5 ours; commit
git merge -q --no-edit other
same "$(opened app.yaml s4) $(opened app.yaml s5)" "theirs ours"

before=$(git rev-parse HEAD)
for n in {0..9}; do seal app.yaml "s$n" "new $n"; commit; git tag "c$n"; done
same "$(git diff --numstat c3 c4)" $'1\t1\tapp.yaml'
for order in "0 1 2 3 4 5 6 7 8 9" "9 8 7 6 5 4 3 2 1 0" "3 7 0 9 4 1 8 5 2 6"; do
  git reset -q --hard c9
  left=10
  for n in $order; do
    git revert --no-edit "c$n" >/dev/null
    prints_exactly $((--left)) count_new
  done
  git diff --exit-code "$before"
done

EDITOR="sed -i s/ours/edited/" says 0 "1 value sealed" configsync secret edit app.yaml --secret-key "$key"
same "$(git diff --numstat) $(opened app.yaml s5)" $'1\t1\tapp.yaml edited'
EDITOR=false says 2 "nothing was changed" configsync secret edit app.yaml --secret-key "$key"
prints_nothing ls "$TMPDIR"

says 1 "is not published" seal configsync.yaml name x
says 2 "contains '='" seal app.yaml password=hunter2 x

git mv app.yaml api.yaml
says 1 "was sealed for 's0' in app.yaml" configsync validate
says 1 rebind opened api.yaml s0
says 0 "→ 's0' in api.yaml" configsync secret rebind api.yaml --secret-key "$key"
says 0 "" configsync validate
commit

says 2 no-recovery configsync secret keygen --out "$work/new.key"
says 1 "would get committed" configsync secret keygen --replace --no-recovery --out new.key
says 0 rotate configsync secret keygen --replace --no-recovery --post-quantum --out "$work/new.key"
same "$(stat -c %a "$work/new.key")" 600
says 1 "10 problems" configsync secret status
says 1 "Nothing was changed" configsync secret rotate --secret-key "$work/new.key"
says 0 committed configsync secret rotate --secret-key "$work/recovery.key"
prints_nothing git status --porcelain
says 0 "10 secrets, 0 problems" configsync secret status --secret-key "$work/new.key"
says 1 "requires the key" opened api.yaml s0

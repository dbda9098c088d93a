#!/usr/bin/env bash
# tier: slow
# needs: none
# Without a clone, `rollback` finds the repository, shows the keys, asks, lets Git prompt, and waits.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
typing() { printf '%b' "$1" | script -qec "$program ${*:2}" /dev/null; } # INPUT ARGUMENT...
limit() { git pull -q && echo "limit: $1" >team/api.yaml && commit && git push -q && configsync sync >/dev/null; }

mkdir team && mv configsync.yaml team/
echo 'limit: 10' >team/api.yaml && commit
git init -q --bare -b main "$work/origin.git"
git remote add origin "$work/origin.git"
git push -qu origin main
serve_plain
background run "$program" run --repo "$work/origin.git" --path team --interval 1h
eventually has /api/limit 10
limit 0
bad=$(revision_of /api/limit)

cd "$work/tmp"
says 0 '/api/limit: 0 → 10' configsync rollback --dry-run
says 2 'use --to' configsync rollback '1 hour ago' --push
says 1 'nothing was changed' typing 'n\n' rollback "$bad"
same "$(git -C "$work/origin.git" rev-list --count main)" 2
says 0 'live: applied as revision' typing 'y\n' rollback "$bad"
has /api/limit 10
says 0 'would return' configsync rollback "$(revision_of /api/limit)" --dry-run

# A hook stands in for a password prompt, and for an editor's fetch of another branch.
cd "$work/repository"
limit 1
git switch -qc draft && echo 'a: 1' >team/draft.yaml && commit && git push -qu origin draft
cat >.git/hooks/pre-push <<'END'
#!/bin/sh
read -r answer </dev/tty && [ "$answer" = sesame ]
END
cat >.git/hooks/reference-transaction <<'END'
#!/bin/sh
git rev-parse draft >.git/FETCH_HEAD
END
chmod +x .git/hooks/{pre-push,reference-transaction}
says 0 'live: applied as revision' typing 'sesame\n' rollback main --push
says 1 'no key' configsync get /draft/a
rm .git/hooks/{pre-push,reference-transaction}

git switch -q main
limit 2
configsync suspend --reason incident >/dev/null
says 1 '--emergency' configsync rollback HEAD --push --wait
says 0 'already has this rollback' configsync rollback HEAD --push
configsync resume --reason over >/dev/null
same "$(configsync rollback HEAD~ --push --wait -o json | jq -c '[.source, .live]')" '["acme",true]'
has /api/limit 10

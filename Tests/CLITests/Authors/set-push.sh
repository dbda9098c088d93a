#!/usr/bin/env bash
# tier: integration
# needs: none
# `set --push` survives races, credits each author, waits until the change is live, and obeys owners and freezes.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
mkdir base staging production
echo 'layers: {staging: [base], production: [base]}' >>configsync.yaml
printf 'a: 0\nb: 0\nc: 0\nd: 0\n' >base/api.yaml
for name in staging production; do echo 'replicas: 1' >$name/api.yaml; done
echo 'owners: {/production/: [ada@example.com]}' >>configsync.yaml
commit
git init -q --bare -b main "$work/origin.git"
git remote add origin "$work/origin.git" && git push -qu origin main
serve_plain
background run "$program" run --repo "$work/origin.git" --interval 1h
eventually has /staging/api/a 0

# The hook holds the first pushes until all have planned their commit on the same tip.
cat >"$work/origin.git/hooks/pre-receive" <<END
#!/bin/sh
touch "$work/arrived-\$\$"
until [ "\$(ls "$work" | grep -c arrived)" -ge 3 ]; do sleep 0.1; done
END
chmod +x "$work/origin.git/hooks/pre-receive"
for name in a b c; do
  background $name env -C "$work/tmp" GIT_AUTHOR_NAME=Author-$name "$program" set staging/api/$name 7 --push --wait --reason "Why $name"
done
for name in a b c; do
  ends $name 0
  logs $name 'live: applied as revision'
  has /staging/api/$name 7
  says 0 Author-$name configsync blame /staging/api/$name
done
says 0 'Reason: Why b' git -C "$work/origin.git" log
same "$(git -C "$work/origin.git" rev-list --count main)" 4
says 0 'live: applied' configsync set staging/api/a 7 --push --wait
same "$(git -C "$work/origin.git" rev-list --count main)" 4
says 2 'configsync log /staging/api' configsync rollback /staging/api --dry-run
latest=$(git -C "$work/origin.git" log -1 --format=%s)
says 0 'live: applied' configsync rollback "$(revision_of "${latest#Set }")" --push --wait
has "${latest#Set }" 0
same "$(configsync get --prefix /staging/api/ | grep -c '= 7')" 2

# Uncommitted files are no part of the commit.
echo 'replicas: 9' >production/api.yaml
same "$(configsync set staging/api/d 1 --push --wait -o json | jq -c '[.source, .pushed, .live]')" '["acme",true,true]'
has /production/api/replicas 1
git checkout -q . && git pull -q
GIT_AUTHOR_EMAIL=bob@example.com GIT_COMMITTER_EMAIL=bob@example.com says 1 owner.denied configsync set production/api/d 1 --push

# Without a cluster, a feature branch is not taken for the followed one. A pull request needs its token first.
git switch -qc feature && git push -qu origin feature
says 2 '--branch main or --branch feature' configsync set staging/api/d 3 --push -e http://127.0.0.1:1
says 2 'nothing was written' env -u CONFIGSYNC_FORGE_TOKEN "$program" set staging/api/d 3 --pull-request gitea
same "$(git -C "$work/origin.git" branch --format '%(refname:short)' | xargs)" 'feature main'
git switch -q main

configsync suspend --reason incident >/dev/null
says 1 'not live yet' configsync set staging/api/d 2 --push --wait
configsync resume --reason over >/dev/null
says 0 'live: applied' configsync set staging/api/d 2 --push --wait

# In a terminal, `apply` asks before it publishes what the reconciler can't fetch.
git pull -q
says 0 Edited configsync set production/api/replicas 2
commit
says 1 'Merge it instead' env -u CI script -qec "'$program' apply" /dev/null <<<n
has /production/api/replicas 1
git push -q
says 0 '1 applied' env -u CI script -qec "'$program' apply" /dev/null <<<n

# A pin and a fixed value are commits, although they change no key.
says 0 'add --pin' configsync set production/api/a 0 --push
says 0 'keeps its value' configsync set production/api/a 0 --pin --push --wait

# A freeze holds a fix, but not the rollback that replaces it.
says 0 'live: applied' configsync set production/api/b 8 production/api/c 8 --push --wait
launch=$(revision_of /production/api/b)
git pull -q
printf 'rollbacks: always\nfreeze: [{cron: "%s *", duration: 5h}]\n' "$(date -u -d '-2 minutes' '+%M %H %d %m')" >>configsync.yaml
commit && git push -q && configsync sync >/dev/null
earlier=$(configsync get /production/api/b --at $((launch - 1)))
says 0 'wait for the freeze to end at' configsync set production/api/b "$earlier" --push
says 0 'live: applied' configsync rollback "$launch" --push --wait --timeout "${PATIENCE:-240}"
has /production/api/b "$earlier"
has /production/api/c 0

says 2 'needs --cert' configsync rollback "$launch" --key /production/api/b --push
says 2 'pass --pull-request github' configsync set production/api/c 1 --pull-request

#!/usr/bin/env bash
# tier: integration
# needs: none
# From a clone in any state, a rollback adds one commit to the followed branch, and says how to make it live.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
origin() { git -C "$work/origin.git" "$@"; }
sync() { apply --repo "$work/origin.git" >/dev/null; }
ship() { commit && git push -q; }

printf 'root: config\n' >>configsync.yaml
mkdir config src
printf 'limit: 10\nregion: east\ntimeout: 5\n' >config/api.yaml
echo one >src/main.c
commit
git init -q --bare -b main "$work/origin.git"
git remote add origin "$work/origin.git"
git push -qu origin main
git clone -q --sparse "$work/origin.git" "$work/on-call"
serve_plain
sync
good=$(revision_of /api/limit)
says 2 "the source's first" configsync rollback "$good"

# One revision carries two broken commits and their fix.
sed -i 's/limit: 10/limit: 00/' config/api.yaml && ship
sed -i 's/east/[west/' config/api.yaml && echo two >src/main.c && ship
sed -i 's/\[west/west/; s/limit: 00/limit: 0/' config/api.yaml && ship
sync || true
has /api/limit 0
bad=$(revision_of /api/limit)
sed -i 's/timeout: 5/timeout: 6/' config/api.yaml && echo 'protect: [/api/limit]' >>configsync.yaml && ship
sync
tip=$(origin rev-parse main)

# This clone is sparse, behind, on another branch, and has an unpushed commit and an edit.
cd "$work/on-call"
git switch -qc draft
echo '# draft' >>configsync.yaml && commit
echo '# edit' >>configsync.yaml
says 2 "the remote's branch 'main' does not contain" configsync rollback HEAD --push
configsync suspend --reason incident >/dev/null
code=0 && configsync rollback "$bad" --push >"$work/output" || code=$?
same "$code" 1
says 0 '0 added, 2 changed, 0 removed' cat "$work/output"
says 0 "not live yet: run 'configsync resume --source acme" tail -n 1 "$work/output"
same "$(origin rev-parse main^) $(origin branch --format='%(refname:short)')" "$tip main"
same "$(git status --porcelain)" ' M configsync.yaml'
configsync resume --reason over >/dev/null
sync
has /api/limit 10
has /api/region east
has /api/timeout 6
says 0 "live: the store has these values" configsync rollback "$bad" --push

says 0 'configsync.yaml, src/main.c' configsync rollback --to "$good" --push
sync
has /api/timeout 5
same "$(origin diff --name-only "$tip" main)" config/api.yaml

# A rejected commit on the branch does not go live with a rollback.
cd "$work/repository"
git pull -q
sed -i 's/limit: 10/limit: 1/' config/api.yaml && ship
sync
sed -i 's/east/nowhere/' config/api.yaml && ship
configsync reject HEAD --reason 'no such region' >/dev/null
says 0 $'/api/limit: 1 → 10\n0 added, 1 changed' configsync rollback HEAD~ --push --dry-run

# In a fork's clone, the rollback goes to the repository that the reconciler follows.
background reconciler "$program" run --repo "$work/origin.git" --secret-key "$key" --interval 0.2
eventually says 0 origin.git etcdctl get --prefix /.configsync/sources/acme/
git clone -q --bare . "$work/fork.git"
git remote set-url origin "$work/fork.git"
git remote add upstream "$work/origin.git"
says 0 "'configsync sync --source acme'" configsync rollback HEAD~ --push --with-waiting
eventually has /api/limit 10
has /api/region east

# In a clone that is behind, HEAD is not the commit that the user means.
git clone -q -b main "$work/origin.git" "$work/stale"
git -C "$work/stale" reset -q --hard HEAD^
says 1 'is behind the remote' configsync rollback HEAD --push --repo "$work/stale"

says 2 "no source 'acne'" configsync rollback HEAD --push --source acne

# While the branch does not compile, it is unknown which files the keys depend on.
git init -q -b main "$work/imports"
(
  cd "$work/imports"
  echo "import 'a.libsonnet'" >a.jsonnet && echo '{n: 1}' >a.libsonnet && commit
  echo '{n: 2}' >a.libsonnet && commit
  echo 'b: [' >b.yaml && commit
  says 1 'the branch does not compile' configsync rollback HEAD~
  says 0 'Roll back' configsync rollback --to HEAD~2
  holds a.libsonnet '{n: 1}'
)

# The root of a monorepo is not a source.
git init -q -b main "$work/monorepo"
(
  cd "$work/monorepo"
  mkdir team && echo 'apiVersion: configsync/v1' >team/configsync.yaml && commit
  echo '{"version": 2}' >package.json && commit
  says 2 'with --path: team' configsync rollback HEAD
)

# The key diff does not repeat a secret that was committed in plaintext.
seal config/api.yaml token canary-secret
commit
sed -i 's/^token:.*/token: canary-secret/' config/api.yaml && commit
says 0 '(plaintext, hidden)' configsync rollback HEAD --endpoints "http://127.0.0.1:${ports[2]}"
says 1 '' grep canary-secret "$work/commands.log"

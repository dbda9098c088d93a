#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: `wait` must read the source within its timeout of 5 s
# `set` and `rollback` work in a pipeline's shallow clone, and `wait` and `show` know a commit that is not merged.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
printf 'host: db1\nport: 1\n' >db.yaml && commit
git init -q --bare -b main "$work/origin.git"
git remote add origin "$work/origin.git" && git push -qu origin main && git remote set-head origin main
serve_plain
background run "$program" run --repo "$work/origin.git" --interval 1h
eventually has /db/host db1
ship() { git pull -q && sed -i "$1" db.yaml && commit && git push -q && configsync sync >/dev/null; }

port=1
for command in 'rollback COMMIT' 'set db/host db1'; do
  ship s/db1/db2/
  rm -rf "$work/ci" && git clone -q --depth 1 "file://$work/origin.git" "$work/ci"
  command=${command/COMMIT/$(git rev-parse HEAD)} port=$((port + 1))
  ship "s/port: .*/port: $port/"
  # shellcheck disable=SC2086 # The command has several words.
  says 0 'live: applied' env -C "$work/ci" "$program" $command --push --wait
  has /db/host db1
  has /db/port $port
  same "$(git -C "$work/ci" rev-parse HEAD)" "$(git -C "$work/origin.git" rev-parse main)"
done

# The branch has the value, but the store has a manual one.
configsync suspend --reason incident >/dev/null
configsync put /db/host manual >/dev/null 2>&1
says 1 'not live' configsync set db/host db1 --push --wait
git pull -q && echo 'user: a' >>db.yaml && commit && git push -q
says 1 'it is merged, but source acme is suspended' configsync show HEAD
configsync resume --reason over >/dev/null && configsync sync >/dev/null

git pull -q && git switch -qc topic && echo 'pool: 1' >>db.yaml && commit && git push -qu origin topic
says 1 '1 added' configsync plan
says 2 'not merged into main' configsync wait HEAD --timeout 5
says 1 'not merged into main' configsync show HEAD
git switch -q main && git merge -q topic
says 1 'not pushed to main' configsync show HEAD

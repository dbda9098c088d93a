#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: records expire after 3 s, and `exec` has 2 s to record a crash
# With the roles of `auth init`, health and `wait` report silent instances and crash loops, and blame no one-off command.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

echo 'version: v1' >api.yaml
serve_plain --bcrypt-cost 4 && publish
for name in root api oncall; do configsync auth user add $name --new-password pw >/dev/null; done
configsync auth init --source acme --admin root --consumer api=/api/ --operator oncall >/dev/null
configsync auth enable >/dev/null
export CONFIGSYNC_USER=root:pw
service=("$program" exec --user api:pw --prefix /api/ --record-ttl 3s --settle-time 0s --quiet-period 0s)
server='echo $$ >"$PID_FILE"; trap "" TERM; exec sleep infinity'
for name in a b c; do PID_FILE=$work/$name.pid background $name "${service[@]}" --instance $name -- sh -c "$server"; done
rollout /api/ --at-least 3 >/dev/null

says 1 '' "${service[@]}" --settle-time 1m -- false
says 1 'no key below' "$program" exec --prefix /apj/ -- true
says 0 Healthy configsync check
prints_nothing configsync get --prefix /.configsync/consumers/apj/

# The first instance gets a stop signal before it is killed, and the second doesn't.
kill -TERM "${pids[a]}"
eventually says 0 '"name":"a"' configsync get /.configsync/consumers/api/@recent/left
stop a && stop b
eventually says 0 'consumer b of /api/ stopped reporting' configsync status
eventually says 2 --at-least configsync wait --consumers /api/ --timeout 2s
says 0 'not counted toward --at-least: consumer b of' rollout /api/ --at-least 1
stop c
eventually says 1 'run: configsync del' configsync status
says 1 'ask an administrator' configsync status --user oncall:pw
configsync del "$(configsync check -o json | jq -r '.issues[0].fix' | sed "s/.*del //; s/'//g" || true)" >/dev/null

# A value crashes the program after it has been accepted.
worker='echo >>"$0"; until [ -e "$0.crash" ]; do sleep 0.1; done; rm "$0" "$0.crash"; exit 1'
background worker sh -c 'while :; do "$@" & echo $! >"$0"; wait; done' "$work/exec.pid" \
  "${service[@]}" --instance c -- sh -c "$worker" "$work/starts"
rollout /api/ --at-least 1 >/dev/null
change api.yaml s/v1/v2/
for _ in 1 2; do
  rollout /api/ --at-least 1 >/dev/null
  touch "$work/starts.crash"
  eventually test ! -e "$work/starts.crash"
  eventually test -e "$work/starts"
done
says 1 "keeps failing on the keys of commit $(git rev-parse --short=9 HEAD)" rollout /api/ --at-least 1
says 1 consumer_failing configsync status -o json
change api.yaml s/v2/v3/
says 0 '1 of 1' rollout /api/ --at-least 1

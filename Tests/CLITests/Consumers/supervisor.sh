#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: `exec` has 5 s to report a crash before it exits
# Programs inherit descriptors and bytes. `exec` accepts keys only once its program is ready, and can fall back.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

close_inherited
serve_plain
printf 'mode: one\ndb: {Host: a}\nPKR_VAR_zone: z\n' >app.yaml
publish
once() { configsync exec --once --prefix /app/ "$@"; }
says 0 'use --variable-case keep' once -- true
same "$(once --variable-case keep --variable-separator __ -- printenv db__Host PKR_VAR_zone | xargs)" 'a z'
says 2 '--variable-separator must' once --variable-separator = -- true
same "$(once -- grep -E '^Sig(Blk|Ign)' /proc/self/status | tr -d '0\t' | xargs)" 'SigBlk: SigIgn:'

# Descriptors and bytes that are not UTF-8 arrive unchanged. A descriptor for configsync itself does not.
printf 'v\xfd' | configsync put /raw/value - >/dev/null
inherits() { # COMMAND...
  same "$(OUTER=$'\xfe' "$@" -- sh -c 'cat "$0" - <&3; printf %s "$1$2$OUTER"' <(printf a) $'\xff' $'\xfc' 3<<<b)" $'ab\n\xff\xfc\xfe'
}
inherits configsync exec --once --prefix /raw/
inherits configsync lock job
inherits configsync watch --prefix /raw/ --from-revision 1 --count 1
same "$(configsync exec --once --prefix /raw/ -- printenv VALUE)" $'v\xfd'
head -c 32 /dev/urandom >"$work/key"
same "$(once --cache-file "$work/sealed" --cache-key-file /dev/fd/5 -- sh -c 'ls /proc/$$/fd' 5<"$work/key" 7</dev/null | xargs)" '0 1 2 7'
says 127 "can't run './missing.sh'" configsync watch /app/mode -- ./missing.sh

# A job is neither delayed nor run twice, and only its success is cached.
says 3 '' once --settle-time 1h --cache-file "$work/job" -- sh -c 'exit 3'
test ! -e "$work/job"
once --settle-time 1h --cache-file "$work/job" -- true
test -s "$work/job"

# An interrupted watch stops the descendants of its program, too.
background watch "$program" watch /app/mode --from-revision 1 -- sh -c 'sleep infinity & echo $! >"$0"; wait' "$work/child.pid"
eventually test -s "$work/child.pid"
ends watch 2 TERM
test ! -e "/proc/$(cat "$work/child.pid")"

# The service crashes on `bad`, and is ready on `slow` only once the file `gate` exists.
cat >"$work/service" <<'END'
[ "$MODE" != bad ] || exit 3
echo $$ >"$0.pid"
echo "serving $MODE with $([ "${LISTEN_PID-}" = $$ ] && readlink /proc/$$/fd/3)"
[ "$MODE" != slow ] || until [ -e "$0.gate" ]; do sleep 0.1; done
echo "$MODE" >"$0.ready"
exec sleep infinity
END
service() { # NAME FLAG...
  rm -f "$work/service.ready"
  background "$1" sh -c 'LISTEN_FDS=1 LISTEN_PID=$$ exec "$@" 3</dev/zero' sh "$program" exec --prefix /app/ --instance one \
    --quiet-period 0 --cache-file "$work/cache" --ready-check "grep -qx \$MODE $work/service.ready" "${@:2}" -- sh "$work/service"
}
service plain
rollout /app/
logs plain 'serving one with /dev/zero'
change app.yaml 's/one/two/'
rollout /app/
logs plain 'serving two with /dev/zero'
change app.yaml 's/two/bad/'
ends plain 3
says 1 'exited with code 3 before it was ready' rollout /app/

# The cache still has the last good keys. A fallback uses them at a start, and those in memory later.
service again
ends again 3
service fallback --fallback
logs fallback 'serving two'
says 1 'exited with code 3' rollout /app/
change app.yaml 's/bad/three/'
rollout /app/
change app.yaml 's/three/bad/'
says 1 'exited with code 3' rollout /app/
has_fallen_back() { same "$(grep -c 'serving three' "$work/fallback.log")" 2; }
eventually has_fallen_back
ends fallback 143 TERM

# A program that becomes ready too late keeps running, and is accepted then.
change app.yaml 's/bad/slow/'
service late --ready-timeout 1s
eventually says 1 'did not pass its readiness check' rollout /app/
touch "$work/service.gate"
eventually rollout /app/
same "$(grep -c serving "$work/late.log")" 1
ends late 143 TERM

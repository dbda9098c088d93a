#!/usr/bin/env bash
# tier: quick
# needs: none
# `exec` passes values, signals and exit codes, restarts after a change, and leaves no process behind.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

close_inherited
serve
printf 'pool: {max-size: 1}\ntext: "$(false) \\"x"\n' >app.yaml
echo 'other: 1' >app2.yaml
seal app.yaml pin canary-one
publish
once() { configsync exec --once --prefix /app -- "$@"; }
same "$(once sh -c 'echo "$POOL_MAX_SIZE $TEXT $PIN ${_2_OTHER-} $(cat)"' <<<input)" '1 $(false) "x canary-one  input'
same "$(CONFIGSYNC_PASSWORD=x once sh -c 'echo "${CONFIGSYNC_PASSWORD-none}"; ls /proc/$$/fd' | xargs)" 'none 0 1 2'
says 7 '' once sh -c 'exit 7'
says 7 '' env --ignore-signal=CHLD,HUP "$program" exec --prefix /app/ --no-record -- sh -c 'kill -HUP $$ $PPID; exit 7'
says 141 '' once sh -c 'kill -PIPE $$'
says 127 "can't run 'no-such-program'" once no-such-program
says 1 'no key below /ap/' configsync exec --prefix /ap --no-record -- true

# The program has a child that it never stops, and an orphan that ends at once. It ignores the signal to stop.
cat >"$work/service" <<'END'
trap 'echo got USR1' USR1
trap 'echo got INT' INT
trap '' QUIT
trap 'exit 9' TERM
sleep infinity &
echo $$ $! >"$0.pid"
(true & echo $! >"$0.orphan")
echo "started with $POOL_MAX_SIZE"
until wait; do :; done
END
background exec "$program" exec --prefix /app/ --quiet-period 50ms --stop-signal QUIT --stop-timeout 100ms \
  -- sh "$work/service"
logs exec 'started with 1'
eventually test ! -e "/proc/$(cat "$work/service.orphan")"
kill -USR1 "${pids[exec]}"
logs exec 'got USR1'
read -r first child <"$work/service.pid"
change app.yaml 's/size: 1/size: 2/'
logs exec 'started with 2'
test ! -e "/proc/$first" -a ! -e "/proc/$child"

# Two keys for one variable leave the program alone, and so does the revert.
echo 'pool_max_size: 3' >>app.yaml
publish
says 1 'would both become the environment variable POOL_MAX_SIZE' rollout /app/
change app.yaml '$d'
rollout /app/
same "$(grep -c started "$work/exec.log")" 2
# A program that outlives the wish to end it is not started again. It has left, so `wait` ignores its rejection.
kill -INT "${pids[exec]}"
logs exec 'got INT'
change app.yaml 's/size: 2/size: 3/'
reasons() { configsync status -o json | jq -r '.consumers[].reason'; }
eventually says 0 'was asked to stop' reasons
says 0 '0 of 0' rollout /app/ --at-least 0
read -r first child <"$work/service.pid"
ends exec 9 TERM
test ! -e "/proc/$first" -a ! -e "/proc/$child"
rm "$work/service.pid"
eventually says 0 '0 of 0' configsync wait 1 --consumers / --at-least 0

# With --signal the program stays, and reads a file.
background signal env --default-signal=HUP "$program" exec --prefix /app/ --quiet-period 0 --signal HUP --env-file "$work/env" -- \
  sh -c 'trap ". $0; test \$PIN = canary-two; exit \$?" HUP; echo ready; sleep 600 & wait' "$work/env"
logs signal ready
seal app.yaml pin canary-two
publish
ends signal 0
same "$(stat -c %a "$work/env")" 600
says 1 '' grep canary "$work"/*.log

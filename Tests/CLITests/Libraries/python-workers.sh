#!/usr/bin/env bash
# tier: slow
# needs: python:workers
# Under gunicorn with gevent, uvicorn, uWSGI and Celery, every worker gets each commit, and none leaves a silent instance.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/../Rollouts/fleet.sh"

export PYTHONPATH=$project/Clients/python/src:$project/Tests/CLITests/Libraries PYTHONPYCACHEPREFIX=$work/bytecode
export CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[3]} QUEUE=$work/queue C_FORCE_ROOT=1
python=$(python_of workers) address=127.0.0.1:${ports[4]} release=0
uwsgi=("${python%/*}/uwsgi" --http-socket "$address" --module worker_app:wsgi --need-app --die-on-term)

# The test runner blocks signals, and children inherit that.
start() { background app setsid env --default-signal "$@"; }
tear_down() {
  [ -z "${pids[app]:-}" ] || kill -KILL -- "-${pids[app]}"
  end_fleet
}
listed() { { configsync status -o json || (($? == 1)); } | jq -r '.consumers[].instance'; }
count_is() { same "$(listed | wc -l)" "$1"; }
has_left() { ! listed | grep -q ":$1$"; } # PID
ask() { curl -fsS "$address"; }
run_task() { CONFIGSYNC_ONCE=1 "$python" -m worker_tasks; }

# Checks that a new commit reaches all instances, and that one of them responds. Sets $worker to its PID.
updates() { # COUNT COMMAND
  local version response
  eventually count_is "$1"
  propose "v$((++release))"
  rollout /production/api/ --at-least "$1" >/dev/null
  response=$("$2")
  read -r version worker <<<"$response"
  same "$version" "v$release"
  says 0 ":$worker" listed
}
quits() { ends app "${1:-0}" TERM && eventually count_is 0; } # [CODE]

env --default-signal "$python" -m python_recycling

start_store
propose v0
start_daemon
background relay "$program" relay --prefix /production/ --record-ttl 10m \
  --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "$CONFIGSYNC_RELAYS"
goes_live

# A stopped master can't read its response, so a worker with the same socket would take it.
start "$python" -m gunicorn --config python:worker_gevent --timeout 0 --bind "$address" worker_app:wsgi
eventually count_is 2
kill -STOP "${pids[app]}"
propose "v$((++release))"
serves() { [[ $(ask) = "v$release "* ]]; }
eventually serves
kill -CONT "${pids[app]}"
rollout /production/api/ --at-least 2 >/dev/null
updates 2 ask
kill -TERM "$worker"
eventually has_left "$worker"
serves
updates 2 ask
quits
says 1 '' grep -e Traceback -e 'poll failed' "$work/app.log"

start "$python" -m uvicorn --workers 2 --timeout-worker-healthcheck 600 --port "${ports[4]}" worker_app:asgi
updates 2 ask
quits

says 22 'pass --lazy-apps or --py-call-uwsgi-fork-hooks' "${uwsgi[@]}" --master
says 22 'pass --lazy-apps or --py-call-uwsgi-fork-hooks' "${uwsgi[@]}" --processes 2
for option in --lazy-apps --py-call-uwsgi-fork-hooks; do
  start "${uwsgi[@]}" --master --processes 2 $option
  updates 2 ask
  quits
done

# A single process never forks, so it needs no option. 30 is its normal exit code.
start "${uwsgi[@]}"
updates 1 ask
quits 30

# Each task recycles its pool process.
mkdir -p "$QUEUE"/{messages,results}
start "$python" -m celery --app worker_tasks worker --concurrency 2 --max-tasks-per-child 1 --without-mingle --without-gossip
eventually count_is 3
propose "v$((++release))"
rollout /production/api/ --at-least 3 >/dev/null
response=$(run_task)
same "${response% *}" "v$release"
eventually has_left "${response#* }"
eventually count_is 3
quits
says 0 Healthy configsync check

# gunicorn swallows an exception during a worker's import.
printf '%s\n' 'import configsync' 'configsync.follow("/production/api/", dict)' 'raise RuntimeError' >"$work/broken.py"
crashes() { says 3 RuntimeError "$python" -m gunicorn --chdir "$work" --timeout 0 --bind "$address" broken:app; }
is_failing() { crashes && says 1 'keeps failing' configsync check; }
eventually is_failing

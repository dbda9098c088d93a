#!/usr/bin/env bash
# tier: slow
# needs: namespaces node python:workers redis-server
# long: over half an hour
# One table holds for every real server. A good commit passes while workers are recycled, the canary restarts and a bad
# request crashes a worker. A value fails if workers crash, are killed, reach the server's own limit, or can't start.
# SERVERS selects some of them.
[ -n "${IS_ISOLATED-}" ] || IS_ISOLATED=1 exec unshare -rn bash "$0" "$@"
ip link set lo up
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/../Rollouts/fleet.sh"

sources=$project/Tests/CLITests/Libraries python=$(python_of workers)
export PYTHONPATH=$project/Clients/python/src:$sources PYTHONPYCACHEPREFIX=$work/bytecode C_FORCE_ROOT=1
export CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[3]} WORK_LOG=$work/work POISON=$work/poison
declare -A limits=([gunicorn]=timeout [preload]=timeout [uwsgi]=memory [celery]=memory)

# If uvicorn checks a worker just as that exits, it replaces none until the check times out.
become_server() { # NUMBER
  local port=${ports[$1 + 4]} command
  local gunicorn=(-m gunicorn --workers 2 --max-requests 3 --timeout 10 --bind "127.0.0.1:$port" table_app:wsgi)
  case $server in
    gunicorn) command=("$python" "${gunicorn[@]}") ;;
    preload) command=("$python" "${gunicorn[@]}" --preload) ;;
    uvicorn) command=("$python" -m uvicorn --workers 2 --limit-max-requests 3 --timeout-worker-healthcheck 20 --port "$port" table_app:asgi) ;;
    uwsgi) command=("${python%/*}/uwsgi" --http-socket "127.0.0.1:$port" --module table_app:wsgi --master --processes 2 --lazy-apps
      --hook-master-start 'unix_signal:15 gracefully_kill_them_all' --max-requests 3 --min-worker-lifetime 0 --reload-on-rss 120) ;;
    celery) command=("$python" -m celery --app table_app worker --concurrency 2 --max-tasks-per-child 3 --max-memory-per-child 120000
      --without-mingle --without-gossip) ;;
    rq) command=("$python" -c 'import table_app, rq.cli; rq.cli.main()' worker --url "$BROKER") ;;
    node) command=(node "$sources/table-app.mjs" "$port") ;;
  esac
  exec setsid env --default-signal SERVER_LABEL="s$1" CONFIGSYNC_INSTANCE="$(instance_name "$server-$1")" "${command[@]}"
}
start() { BROKER=redis://127.0.0.1:${ports[4]}/$1 background "server-$1" become_server "$1"; } # NUMBER
end_servers() {
  stop load
  for name in server-{1,2}; do kill -KILL -- "-${pids[$name]}" && stop "$name"; done
}
tear_down() {
  for name in server-{1,2}; do [ -z "${pids[$name]:-}" ] || kill -KILL -- "-${pids[$name]}"; done
  end_fleet
}

offer() { # VERSION EFFECT
  mkdir -p production
  printf 'version: %s\neffect: %s\n' "$1" "$2" >"production/$server.yaml"
  commit_as "Set $server to $1"
}
use_steps() { steps "$@" && commit_as 'Change the steps' && goes_live; } # STEP...
is_listed() { [[ $({ configsync status -o json || (($? == 1)); } | jq -r '.consumers[].instance') = *$1* ]]; } # NAME
has_had_workers() { (($(grep "^$1 " "$WORK_LOG" | sort -u | wc -l) >= $2)); } # VERSION COUNT

# Only the first server is a canary, and only it has work.
set_up() {
  export PREFIX=/production/$server/
  "${redis%/*}/redis-cli" -p "${ports[4]}" flushall >/dev/null
  use_steps '{percent: 50, bake: 1s, approval: true}'
  start 1
  start 2
  BROKER=redis://127.0.0.1:${ports[4]}/1 background load "$python" -m table_load "$server" "127.0.0.1:${ports[5]}"
  eventually has_had_workers "$server-1" 1
  eventually is_listed "$(instance_name "$server-2")"
}

restart() {
  kill -TERM "${pids[server-1]}"
  wait "${pids[server-1]}" || true
  : >"$WORK_LOG"
  start 1
}

# Restarts the canary's server if it has exited, as a supervisor would.
has_failed() {
  if ! kill -0 "${pids[server-1]}" 2>/dev/null; then
    kill -KILL -- "-${pids[server-1]}" 2>/dev/null || true
    start 1
  fi
  record_is .failure.commit "$head"
}

good_commit() {
  offer "$server-2" none
  eventually has_had_workers "$server-2" 3
  restart
  eventually has_had_workers "$server-2" 4
  eventually phase_is approval
  touch "$POISON"
  eventually record_is '.prefixes[0].faults.reported > 0' true
  eventually phase_is approval
  eventually record_is '.prefixes[0].instances' 2
  # If all workers are recycled at once, the bake restarts.
  eventually configsync rollout approve "$head" --reason Test
  goes_live
}

harmful_commit() { # EFFECT
  offer "$server-$1" "$1"
  if [ "$1" = startup ]; then
    eventually record_is '"\(.commits[0].commit) \(.prefixes[0].selected)"' "$head 1"
    restart
    eventually has_failed
  fi
  says 1 canar configsync wait "$head" --timeout "${PATIENCE:-240}"
  has "${PREFIX}effect" none
  revert "$head"
  goes_live
  : >"$WORK_LOG"
  eventually has_had_workers "$server-2" 2
}

redis=$project/.build-etcd/redis-server/bin/redis-server
background redis "$redis" --port "${ports[4]}" --bind 127.0.0.1 --save ''
servers=${SERVERS:-gunicorn preload uvicorn uwsgi celery rq node}
for server in $servers; do offer "$server-1" none; done
start_store
start_daemon
goes_live
background relay "$program" relay --prefix /production/ --record-ttl 10s \
  --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "$CONFIGSYNC_RELAYS"
eventually "${redis%/*}/redis-cli" -p "${ports[4]}" ping

for server in $servers; do
  set_up
  good_commit
  echo "$SECONDS s: $server passes a good commit"
  # Without the label, the idle server would be selected if the other is recycling all its workers, or has just had faults.
  use_steps '{percent: 50, bake: 1m, labels: {server: s1}}'
  for effect in crash kill startup ${limits[$server]:-}; do
    harmful_commit "$effect"
    echo "$SECONDS s: $server fails the effect '$effect'"
  done
  end_servers
done

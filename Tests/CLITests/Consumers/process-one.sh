#!/usr/bin/env bash
# tier: integration
# needs: namespaces
# As process 1, commands reap the orphans of their programs, and SIGTERM works while the cluster does not respond.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_plain
echo 'size: 1' >app.yaml
publish
first() { background first unshare --user --map-root-user --pid --fork --mount-proc --kill-child "$program" "$@"; }
inner() { pgrep -P "${pids[first]}"; }

# The program succeeds only once its orphan has exited and was reaped.
orphan='id=$(sleep 0.1 >/dev/null & echo $!); while [ -e "/proc/$id" ]; do sleep 0.05; done'
reaps() { first "$@" && ends first 0; }
reaps exec --prefix /app/ -- sh -c "$orphan"
reaps lock job -- sh -c "$orphan"
reaps watch /app/size --from-revision 1 --count 1 -- sh -c "$orphan"
reaps render --once --prefix /app/ --out "$work/app.json" --command "$orphan"

# With a stopped server, each command is waiting for its first response once it has a socket.
kill -STOP "${pids[server]}"
is_connecting() { find "/proc/$(inner)/fd" -lname 'socket:*' | grep -q .; }
stops() {
  CONFIGSYNC_CRASH_DUMPS=1 first "$@"
  eventually is_connecting
  kill -TERM "$(inner)"
  ends first 143
}
stops exec --prefix /app/ -- true
stops lock job -- true
stops wait 1

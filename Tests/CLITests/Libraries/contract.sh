#!/usr/bin/env bash
# tier: integration
# needs: go javac namespaces node swift-probe
# timed: a rejected live version must be tried again within 30 s, and a consumer has 2 to 5 s to sign off
# One contract holds for `exec`, `render` and the five libraries. Each function is a row of its table, and runs for all
# seven side by side, with a prefix for each. These cells can't apply:
#
#   crash_loop       `render`, which runs no program, and exits that a library can't see
#   second_program   an undeclared one, outside `exec`
#   failed_hook      a restart by `exec`, which repeats only its readiness check
[ -n "${IS_ISOLATED-}" ] || IS_ISOLATED=1 exec unshare -rnm bash "$0" "$@"
ip link set lo up
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/../Rollouts/fleet.sh"
# shellcheck source=Tests/CLITests/Libraries/services.sh
. "$(dirname "$0")/services.sh"
# shellcheck source=Tests/CLITests/Libraries/consumers.sh
. "$(dirname "$0")/consumers.sh"

retry_seconds=30 max_crashes=10
certs=$work/certs
# The addresses of the name relays.test, and the one at which the second of these relays reaches the member.
first=127.0.0.11 second=127.0.0.12 uplink=192.0.2.1

as() { CONFIGSYNC_CERT=$certs/$1.pem CONFIGSYNC_KEY=$certs/$1.key "${@:2}"; } # USER COMMAND...
fetch() { curl -fsS --cacert "$certs/ca.pem" --cert "$certs/admin.pem" --key "$certs/admin.key" "$@"; }
issues() { { configsync check -o json || (($? == 1)); } | jq -r ".issues[] | select(.cause == \"$1\") | $2"; } # CAUSE FILTER
prefixes_with() { issues "$1" '.prefixes[]' | sort | xargs; }                                                  # CAUSE
prefixes_but() { each_but "$1" printf '/production/%s/\n' | sort | xargs; }                                    # LIST
all_report() { eventually rollout /production/ --at-least "${1:-${#consumers[@]}}"; }                          # [COUNT]

serve_relay() { # NAME ADDRESS FLAG...
  background "$1" "$program" relay --name "$1" "${listener[@]}" --record-ttl 10m \
    --listen-client-urls "https://$2:${ports[2]}" --listen-http "https://$2:${ports[3]}" "${@:3}"
  eventually fetch "https://$2:${ports[2]}/readyz"
}

set_up() {
  printf '%s\n' '127.0.0.1 localhost' "$first relays.test" "$second relays.test" >"$work/hosts"
  echo 'hosts: files' >"$work/nsswitch.conf"
  mount --bind "$work/hosts" /etc/hosts
  mount --bind "$work/nsswitch.conf" /etc/nsswitch.conf
  ip address add "$uplink/32" dev lo

  configsync cert ca acme --dir "$certs" >/dev/null
  configsync cert issue host --member --hosts "127.0.0.1,$first,$second,$uplink,relays.test" --dir "$certs" >/dev/null
  for name in admin expiring; do configsync cert issue $name --dir "$certs" >/dev/null; done
  "$project/Tests/CLITests/backdate.sh" "$certs/expiring" "$certs/ca" 3
  listener=(--cert-file "$certs/host.pem" --key-file "$certs/host.key" --trusted-ca-file "$certs/ca.pem")
  export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_RELAYS=https://127.0.0.1:${ports[3]} RESOLV_MULTI=on
  export CONFIGSYNC_CACERT=$certs/ca.pem CONFIGSYNC_CERT=$certs/admin.pem CONFIGSYNC_KEY=$certs/admin.key

  # The flag is that of table.sh, so that both use one build cache.
  build_services -race
  background server "$program" server --insecure --data-dir "$work/data" "${listener[@]}" \
    --listen-client-urls "$CONFIGSYNC_ENDPOINTS,https://$uplink:${ports[0]}" --listen-peer-urls "http://127.0.0.1:${ports[1]}"
  eventually configsync get --prefix /none
  each set_keys edge v1
  each set_keys batch v1
  FOLDERS='"/batch/*/"' steps '{percent: 50, bake: 5s}'
  offer production v1
  start_daemon
  goes_live
  serve_relay main 127.0.0.1 --prefix /production/ --prefix /batch/
}

# Leaving an address that hangs takes more than a long poll. So this row has instances of its own, and the others run
# in the meantime. The second relay starts late, so that all are connected to the first.
address_starts_to_hang() {
  serve_relay first $first --prefix /edge/
  AREA=edge CONFIGSYNC_ENDPOINTS=https://relays.test:${ports[2]} CONFIGSYNC_RELAYS=https://relays.test:${ports[3]} each launch v1 edge
  serve_relay second $second --prefix /edge/ --endpoints "https://$uplink:${ports[0]}"
  kill -STOP "${pids[first]}"
  release edge v2
}
hung_address() { each eventually uses v2 edge; }

# By now, all are connected to the second relay.
stale_address() {
  ip address delete "$uplink/32" dev lo
  kill -CONT "${pids[first]}"
  release edge v3
  each eventually uses v3 edge
  says 0 v2 fetch "https://$second:${ports[3]}/config/v1/edge/go/"
}

# The instances at the edge have a new certificate, and must not be named.
expiring_certificate() {
  as expiring each launch v1 web
  eventually prints_exactly "$(prefixes_but '')" prefixes_with consumer_certificate_expiring
}

# The jobs run while the hooks wait for their retry.
hook_starts_to_fail() { release production flaky; }
has_retried() { # CONSUMER
  eventually uses flaky web "$1"
  local seconds=$(($(stat -c %Y "$work/web-$1.out") - $(stat -c %Y "$work/web-$1.failed")))
  ((seconds <= retry_seconds)) || { echo "$1 retried after $seconds s" >&2 && false; }
}
failed_hook() {
  each_but exec has_retried
  eventually prints_exactly '' prefixes_with consumer_rejected
  all_report
  test -e "$work/web-exec.failed"
  holds "$work/web-exec.out" $'using v1 1\nusing flaky 1'
}

repeat_job() { # CONSUMER
  trap - ERR EXIT
  until [ -e "$work/jobs.ended" ]; do
    (AREA=batch CONFIGSYNC_ONCE=1 become_consumer job "$1") || exit
    sleep 2
  done
}
schedule() { background "job-$1" repeat_job "$1" && eventually uses v1 job "$1"; }
has_ended() { ends "job-$1" 0; }
finishing_job() {
  each schedule
  offer batch v2
  says 0 '' configsync wait "$head" --timeout "${PATIENCE:-240}"
  each eventually uses v2 job
  touch "$work/jobs.ended"
  each has_ended
}

rejected_commit() {
  release production v2
  all_report
  release production reject
  eventually prints_exactly "$(prefixes_but '')" prefixes_with consumer_rejected
  each quit web
  each_but render launch v2 web
  # The service of `render` starts with the file that is there.
  start web render
  logs web-render 'version is not supported'
  prints_exactly v2 jq -r .version "$work/web-render.copy"
  release production v3
  each eventually uses v3 web
}

has_crashed() { ends "web-$1" "$([ "$1" = go ] && echo 2 || echo 1)"; }
are_blamed() {
  same "$(issues consumer_failing "select(.message | contains(\"$1\")) | .prefixes[]" | sort -u | xargs)" "$(prefixes_but render)"
}
fails_wait() { says 1 "$1" rollout "/production/$2/" --at-least 1; }
crash_loop() {
  local crashes=1 blame
  all_report
  release production crash
  blame="keeps failing on the keys of commit ${head:0:9}"
  each_but render has_crashed
  until are_blamed "$blame" 2>"$work/blame.log"; do
    ((++crashes <= max_crashes))
    each_but render start web
    each_but render has_crashed
  done
  each_but render fails_wait "$blame"
  # The alert ConsumerFailing fires on this metric.
  eventually says 0 "cause=\"consumer_failing\"} $((${#consumers[@]} - 1))" fetch "$CONFIGSYNC_ENDPOINTS/metrics"
  quit web render
}

# A step of one percent selects one instance of each program. Python and Node have a child, which follows too.
second_program() {
  release production v4
  FOLDERS='"/production/*/"' steps '{percent: 1, bake: 10m}'
  commit_as 'Stage production'
  goes_live
  CONFIGSYNC_PROGRAM=web each launch v4 web
  CONFIGSYNC_PROGRAM=worker CHILDREN=1 each launch v4 worker
  CONFIGSYNC_PROGRAM=web ARGUMENT=mail launch v4 mail exec
  ARGUMENT=report launch v4 report exec
  all_report $((2 * ${#consumers[@]} + 4))
  offer production v5
  each eventually uses v5 web
  each eventually uses v5 worker
  eventually uses v5 mail exec
  eventually uses v5 report exec
  has /production/go/version v4
  says 0 '' configsync rollout approve "$head" --skip --reason Test
  goes_live
}

# An instance that has not signed off is listed as a consumer at first, and as silent later.
remaining() {
  { configsync status -o json || (($? == 1)); } | jq -r '.consumers[] | select(.prefix | startswith("/production/")) | .instance'
  { configsync status || (($? == 1)); } | sed -n '\, of /production/.* stopped reporting,p'
}
usual_stop() {
  all_report $((2 * ${#consumers[@]} + 4))
  each quit web
  each quit worker
  quit mail exec
  quit report exec
  eventually prints_nothing remaining
}

for step in set_up address_starts_to_hang expiring_certificate hook_starts_to_fail finishing_job failed_hook \
  rejected_commit crash_loop second_program usual_stop hung_address stale_address; do
  echo "$SECONDS s: $step"
  $step
done

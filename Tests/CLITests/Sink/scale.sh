#!/usr/bin/env bash
# tier: slow
# needs: control-plane helm namespaces newest-etcd release-binary
# timed: a request of a sink times out after 10 s
# With 200 sinks, a commit writes only its own objects, and an idle process is cheap. The limits are those of an optimized binary.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnmp --kill-child --mount-proc bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Sink/lab.sh
source "${0%/*}/lab.sh"

start_lab
for n in {1..200}; do
  seq 20 | sed 's/.*/key&: value &/' >"repository/production/s$n.yaml"
  echo --- && manifest "s$n" | sed 's/^spec:/&\n  replicas: 0/'
done | kubectl create -f - >/dev/null
ship
retry has /production/s1/key1 'value 1'
{
  echo sinks:
  for n in {1..200}; do
    echo "  - {name: s$n, namespace: acme, restart: [deployment/s$n], objects: [
      {configMap: s$n-env, env: {prefix: /production/s$n/}}, {secret: s$n-files, indirect: true, files: {a.json: {prefix: /production/s$n/}}}]}"
  done
} | configure_sinks
# Linux maps far more pages of a binary that was just written, whether or not the process uses them.
cp "$program" "$work/sink" && sync "$work/sink" && dd if="$work/sink" iflag=nocache count=0 status=none
background sink "$work/sink" sink --config sinks.yaml --listen-metrics 127.0.0.1:2384
all_in_sync() { same "$(curl -fs 127.0.0.1:2384/metrics | grep -c '^configsync_sink_in_sync.* 1$')" 200; }
retry all_in_sync
delivered /production/ --at-least 200

versions configmaps,secrets,deployments >before
echo 'pool: 2' >>repository/production/s77.yaml && ship
delivered /production/s77/
same "$(versions configmaps,secrets,deployments | grep -vxFf before | cut -d ' ' -f 1 | xargs)" 's77-env s77-files s77'

# This is a measurement, so it takes a fixed time: after the watches have opened, twice the interval of a sink that polls.
sleep 60
first=$(requests) began=$SECONDS
sleep 200
tenths=$((($(requests) - first) * 10 / (SECONDS - began)))
megabytes=$(awk '/^VmRSS/ { print int($2 * 1024 / 1e6) }' "/proc/${pids[sink]}/status")
echo "idle: $((tenths / 10)).$((tenths % 10)) requests per second, $megabytes MB resident"
((tenths < 10 && megabytes < 100))
passed 'a commit writes only the objects of its sink, and the idle process stays within its budget'

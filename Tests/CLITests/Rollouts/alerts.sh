#!/usr/bin/env bash
# tier: slow
# needs: prometheus
# timed: a scrape times out after 500 ms, and records last 5 s
# With the shipped rules, a real Prometheus has no alert during a normal bake, and one after a failure.
# A rollout that an interrupted `apply` leaves behind is stalled, also in the member's metrics.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"
metrics=127.0.0.1:${ports[3]} prometheus=127.0.0.1:${ports[4]}
# Prints a label of each series that a query returns.
labels() { # LABEL QUERY
  curl -fsS "http://$prometheus/api/v1/query" --data-urlencode "query=$2" | jq -r ".data.result[].metric.$1" | sort -u | xargs
}
labels_are() { prints_exactly "$3" labels "$1" "$2" || { sleep 0.3 && false; }; }

start_store
steps '{percent: 1, bake: 3s}' '{percent: 100, bake: 3s}'
propose v1
start_daemon daemon --listen-metrics "$metrics"
goes_live
start_instances api 3 --record-ttl 5s
cat >"$work/prometheus.yaml" <<END
global: {scrape_interval: 500ms, evaluation_interval: 500ms}
rule_files: [$project/Packaging/helm/configsync/monitoring/alerts.yaml]
scrape_configs:
  - job_name: configsync
    static_configs: [{targets: ['127.0.0.1:${ports[0]}', '$metrics']}]
END
background prometheus "$("$project/Scripts/prometheus.sh")/prometheus" --config.file "$work/prometheus.yaml" \
  --storage.tsdb.path "$work/series" --web.listen-address "$prometheus"
eventually labels_are source configsync_rollout_step acme

propose v2
configsync wait "$head" 2>/dev/null >&2
labels_are source 'max_over_time(configsync_rollout_step[1h]) == 2' acme
labels_are cause 'max_over_time(configsync_health_problems[1h]) > 0' ''
# MetricsMissing is pending until the first scrape, and BackupMissing for 50 hours.
labels_are alertname 'count_over_time(ALERTS{alertname!~"MetricsMissing|BackupMissing"}[1h])' ''

propose reject
eventually labels_are alertname 'ALERTS{alertstate="firing"}' RolloutFailed
revert "$head"
goes_live
eventually labels_are alertname 'ALERTS{alertname!="BackupMissing"}' ''
labels_are result 'configsync_rollouts_total == 1' 'failed passed'

steps '{percent: 1, bake: 1h}'
commit_as 'Bake longer'
goes_live
ends daemon 0 TERM
says 0 '' configsync source retire acme --reason 'applied manually'
propose v3
background apply "$program" apply --selection-ttl 3s
eventually version_is api-1 v3
stop apply
eventually labels_are cause 'configsync_health_problems > 0' rollout_stalled
says 1 'no reconciler is monitoring' configsync rollout status
says 1 'has not passed its rollout' configsync show "$head"

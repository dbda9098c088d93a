#!/usr/bin/env bash
# The shipped alerts pass their unit tests and match the manual, and new processes export every series that they use.
# shellcheck source=Tests/CLITests/Health/health.sh
source "${0%/*}/health.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
source "$project/Tests/CLITests/Relays/relay.sh"
alerts=$project/Packaging/helm/configsync/monitoring/alerts.yaml dashboard=${alerts%/*}/dashboard.json

promtool test rules "$project/Tests/Monitoring/alerts_test.yaml"
for alert in $(sed -n 's/.*- alert: //p' "$alerts" | xargs); do grep -q "alertname=\"$alert\"" "$project/Tests/Monitoring/alerts_test.yaml"; done

# The manual has the first group of rules, without their comments and annotations.
awk '/^### Alerts/ { near = 1 } near && /^```yaml/ { inside = 1; next } inside && /^```/ { exit } inside' \
  "$project/Documentation/operating.md" | diff - \
  <(sed '/name: configsync-relay$/,$d' "$alerts" | grep -vE '^#|^ *(annotations|summary|description):')

# As recording rules, the dashboard's queries are parsed by promtool.
jq '{groups: [{name: "dashboard", rules: [.panels[].targets[].expr] | to_entries | map({record: "q\(.key)", expr: .value})}]}' \
  "$dashboard" >"$work/queries.yaml"
promtool check rules "$work/queries.yaml"

# Nothing has failed or been refused yet, and there is neither TLS nor a second member.
echo 'size: 1' >app.yaml && commit
serve_monitored
background run "$program" run --repo . --listen-metrics "127.0.0.1:${ports[3]}"
eventually has /app/size 1
start_relay zone 4 --prefix /app/
page zone /metrics >"$work/relay"
curl -fs "$member_metrics" "http://127.0.0.1:${ports[3]}/metrics" | cat - "$work/relay" >"$work/live"
for name in $(grep -ohE '\b(configsync|etcd|process)_[a-z_]+' "$alerts" "$dashboard" | sort -u | xargs); do
  grep -q "^${name}[ {]" "$work/live" || { echo "no series $name" >&2 && false; }
done

# A relay exports no series that the alerts of members and reconcilers select.
says 1 '' grep -vE '^(#|configsync_relay_|process_)' "$work/relay"

# The alerts select exactly the causes that are exported.
exported=$(grep -oP '^configsync_health_problems\{.*cause="\K[^"]+' "$work/live" | sort -u)
selectors=$(grep -oP 'cause=~?"\K[^"]+' "$alerts" | tr '|' '\n')
same "$(grep -xE "$selectors" <<<"$exported")" "$exported"
while read -r selector; do grep -qxE "$selector" <<<"$exported"; done <<<"$selectors"

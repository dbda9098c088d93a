# shellcheck shell=bash
# Prepares a rollout scenario with a real Prometheus, which scrapes the error ratio of each instance.
#
# An instance whose version starts with `bad` has errors while $work/load exists. With $work/idle, all ratios are NaN.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "${BASH_SOURCE[0]%/*}/fleet.sh"

prometheus_url=http://127.0.0.1:${ports[5]}/prometheus
cat >"$work/exporter.py" <<'PYTHON'
import http.server, pathlib, sys
work = pathlib.Path(sys.argv[1])
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        for name in (work / "names").read_text().split():
            versions = (work / (name.split(".")[0] + ".seen")).read_text().split()
            ratio = "0.5" if versions[-1].startswith("bad") and (work / "load").exists() else "0.125"
            ratio = "NaN" if (work / "idle").exists() else ratio
            self.wfile.write(f'error_ratio{{pod="{name}",prefix="/production/api/"}} {ratio}\n'.encode())
http.server.HTTPServer(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()
PYTHON
cat >"$work/prometheus.yaml" <<END
global: {scrape_interval: 250ms}
scrape_configs: [{job_name: api, static_configs: [{targets: ["127.0.0.1:${ports[6]}"]}]}]
END
cat >"$work/run.yaml" <<END
apiVersion: configsync/v1
sources:
  - name: acme
    url: $work/repository
    interval: 200ms
    checks:
      errors:
        prometheus: {url: "$prometheus_url"}
        query: >-
          avg(error_ratio{pod=~"{{canary}}", prefix="{{folder}}"})
          - avg(error_ratio{pod=~"{{baseline}}"})
        max: 0.01
        delay: 1s
        interval: 1s
END

is_scraped() {
  curl -fsS "$prometheus_url/api/v1/query?query=count(error_ratio)" | jq -e '.data.result[0].value[1] == "3"'
}

start_prometheus() {
  background prometheus "$("$project/Scripts/prometheus.sh")/prometheus" --config.file "$work/prometheus.yaml" \
    --storage.tsdb.path "$work/series" --web.listen-address "127.0.0.1:${ports[5]}" --web.external-url "$prometheus_url"
  eventually is_scraped
}

# Starts everything, with the instances api-1 to api-3. Call `steps` first.
checked_fleet() {
  start_store
  propose v1
  start_daemon daemon --config "$work/run.yaml"
  goes_live
  start_instances api 3 --record-ttl 20s
  local name
  for name in "${instances[@]}"; do instance_name "$name"; done >"$work/names"
  background exporter python3 -S "$work/exporter.py" "$work" "${ports[6]}"
  start_prometheus
}

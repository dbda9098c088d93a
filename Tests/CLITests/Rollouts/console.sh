#!/usr/bin/env bash
# tier: slow
# needs: chromium python:browser
# The console's rollout screen in each phase, in Chromium. PICTURES=FOLDER keeps the screenshots.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"
mkdir "$work/bin" && ln -s "$program" "$work/bin/configsync"
export CONSOLE=http://127.0.0.1:${ports[7]} METRICS_PORT=${ports[6]} PATH=$work/bin:$PATH

start_store --listen-console "$CONSOLE" --console-name acme-prod
SETTINGS='checks: [errors]' steps '{percent: 1, labels: {zone: a}, bake: 1s, approval: true}' \
  '{percent: 25, bake: 90s}' '{under: /production/, percent: 100, bake: 30m}'
mkdir production
printf 'timeout: 30s\npool: {size: 10}\n' >production/api.yaml
seal production/api.yaml token canary-secret-1
set_version v1 production/web
propose v1
cat >"$work/run.yaml" <<END
apiVersion: configsync/v1
sources:
  - name: acme
    url: $work/repository
    interval: 200ms
    secrets: {keyFiles: [$key]}
    checks:
      errors:
        prometheus: {url: "http://127.0.0.1:$METRICS_PORT"}
        query: avg(error_ratio{pod=~"{{canary}}"}) - avg(error_ratio{pod=~"{{baseline}}"})
        max: 0.01
        interval: 1s
END
start_daemon daemon --config "$work/run.yaml"
goes_live
start_instances api 10 --label zone=a --record-ttl 20s
DAEMON=${pids[daemon]} PYTHONPATH=$project/Tests/CLITests/Console "$(python_of browser)" -B \
  "$project/Tests/CLITests/Rollouts/rollout_screens.py"

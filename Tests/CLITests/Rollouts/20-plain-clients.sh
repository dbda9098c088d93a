#!/usr/bin/env bash
# tier: slow
# needs: traefik
# Two unchanged Traefiks, each behind `relay --canary`: one gets the candidate's route, and loses it on an abort.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

# Starts a relay on a port, and a Traefik on the next one.
start_traefik() { # SERVICE-N PORT_NUMBER
  RELAY_NAME=$(instance_name "$1") start_relay "$1" "$2" --prefix traefik --canary --record-ttl 20s
  background "traefik-$1" traefik --global.checkNewVersion=false \
    --entryPoints.web.address="127.0.0.1:${ports[$2 + 1]}" --providers.etcd.endpoints="127.0.0.1:${ports[$2]}"
}
routes() { same "$(curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:${ports[$1]}$2")" "$3"; }
revision_at() { via "$1" revision_of "$2"; }
SOURCE=traefik
rule=traefik/http/routers/store/rule

start_store
take_example traefik
sed -i "s/2379/${ports[0]}/" traefik/http.yaml
printf 'rollout:\n  folders: [traefik/]\n  steps: [{percent: 1, bake: 1s, approval: true}]\n' >>configsync.yaml
commit_as 'Route /version'
start_daemon
goes_live
start_traefik edge-1 2
start_traefik edge-2 4
eventually rollout traefik/ --at-least 2
for port in 3 5; do eventually routes $port /version 200; done

sed -i 's/version/health/' traefik/http.yaml
commit_as 'Route /health'
eventually routes 3 /health 200
routes 3 /version 404
eventually phase_is approval
routes 5 /health 404
routes 5 /version 200
says 0 /version configsync get $rule
says 1 "bypass the candidate" via edge-1 etcdctl get --prefix t

configsync rollout abort "$head" --reason 'wrong route' >/dev/null
start_clock
within 5 routes 3 /version 200
routes 3 /health 404
eventually is_clean
same "$(revision_at edge-1 $rule)" "$(revision_of $rule)"

configsync rollout retry "$head" --reason 'right after all' >/dev/null
eventually phase_is approval
configsync rollout approve "$head" >/dev/null
goes_live
for port in 3 5; do eventually routes $port /health 200; done
rollout traefik/ --at-least 2
same "$(revision_at edge-1 $rule)" "$(revision_of $rule)"

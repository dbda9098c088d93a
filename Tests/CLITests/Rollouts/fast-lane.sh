#!/usr/bin/env bash
# tier: slow
# needs: none
# A kill switch in its own directory goes live while another source of the same remote repository bakes or is held.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"
start_store
rm configsync.yaml
mkdir services switches
printf 'apiVersion: configsync/v1\nprefix: /switches/\n' >switches/configsync.yaml
switch() { echo "enabled: $1" >"$work/repository/switches/checkout.yaml"; }
switch true
cd services || exit
steps '{percent: 1, bake: 1h}'
echo 'prefix: /production/' >>configsync.yaml
propose v1 api

background git "$(git --exec-path)/git-daemon" --listen=127.0.0.1 --port="${ports[2]}" --export-all --base-path="$work"
cat >"$work/run.yaml" <<END
apiVersion: configsync/v1
sources:
  - {name: acme, url: "git://127.0.0.1:${ports[2]}/repository", path: services, interval: 200ms}
  - {name: switches, url: "git://127.0.0.1:${ports[2]}/repository", path: switches, interval: 200ms}
END
start_daemon daemon --config "$work/run.yaml"
goes_live
start_instances api 3

# The switch overtakes the staged commit, and neither restarts nor joins its rollout.
propose v2 api
staged=$head
eventually running_are v2 api-1
attempt=$(record .attempt)
switch false
commit_as 'Disable the checkout'
start_clock
within 2 has /switches/checkout/enabled false
says 1 '' configsync sync --source acme
record_is '[.attempt, .queueLength, .commits[].commit] | join(" ")' "$attempt 0 $staged"
has /production/api/version v1
seen_is api-1 'v1 v2'

# After a failure, the part of a commit that changes the switch is not held.
says 0 '' configsync rollout abort "$staged" --source acme --reason 'too slow'
switch true
propose v1 web
eventually has /switches/checkout/enabled true
eventually says 1 refused configsync wait "$head" --timeout 5
says 0 '' configsync wait "$head" --source switches

# The rollback leaves the switch alone.
says 0 'Revert' configsync rollback --path services "$staged"
head=$(git rev-parse HEAD)
eventually configsync wait "$head" --source acme --timeout 5
has /production/web/version v1
has /switches/checkout/enabled true
eventually running_are v1 api-{1..3}
same "$(have_seen v2)" api-1
eventually is_clean

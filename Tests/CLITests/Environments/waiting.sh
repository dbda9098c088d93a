#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: `rollback` gives the cluster 5 s to name its sources
# The sources that wait, set --wait and rollback --wait cover, with one environment in a cluster and with two.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
git clean -qfdx
printf 'apiVersion: configsync/v1\nroot: config\nlayers: {production: [base], staging: [base]}\n' >configsync.yaml
mkdir -p config/{base,production,staging}
printf 'host: localhost\npool: 5\n' >config/base/db.yaml
for name in production staging; do echo "host: db.$name" >"config/$name/db.yaml"; done
commit
git init -q --bare -b main "$work/origin.git"
git remote add origin "file://$work/origin.git"
git push -qu origin main
follow() {
  background "$1" "$program" run --repo "file://$work/origin.git" --rev main --source "$1" --only "/$1/" \
    --interval 1s --mirror-dir "$work/mirror-$1"
}
serve_plain
follow staging

# A cluster with only staging confirms nothing about production.
says 2 'no reachable source publishes /production/db/host' configsync wait HEAD
says 0 'the store has revision' configsync wait HEAD --source staging
says 2 'publishes keys under /production/' configsync wait HEAD --consumers /production/
says 2 "this cluster doesn't publish /production/db/host" configsync set /production/db/host db.new --push --wait
says 2 'only a clone with its parent' env -C / "$program" wait "$(git rev-parse origin/main)"
says 2 "doesn't publish: /production/db/host" configsync rollback HEAD --push --wait
says 2 "no reachable source publishes /production/db/pool" configsync set /staging/db/pool 8 --shared --push --wait
says 0 "not confirmed: /production/db/pool" configsync set /staging/db/pool 6 --shared --push --wait --source staging
has /staging/db/pool 6

# A source that is only applied manually counts if the commit concerns it, unless a flag leaves it out.
says 0 '' configsync apply --source production --only /production/
says 0 'live: applied as revision' configsync set /staging/db/host db.next --push --wait
says 0 'waited for source staging' configsync wait HEAD
git commit -q --allow-empty -m 'Change no key' && git push -q
background waiter "$program" wait HEAD
logs waiter 'source production follows the same repository'
says 0 'the store has revision' configsync wait HEAD --source staging
says 0 'is in use by' configsync wait HEAD --consumers /staging/ --at-least 0
says 1 'source production has not applied' configsync get /production/db/host --rev HEAD
follow production
ends waiter 0

# Other commands use the source whose keys the commit changed, or name the candidates.
says 0 /staging/db/host configsync show HEAD~
says 0 '"staging"' configsync rollback HEAD~ --dry-run -o json
says 2 'production, staging' configsync sync

# A change of a shared layer, and its rollback, are live in both sources when the command returns.
says 0 'live: applied as revision' configsync set /staging/db/pool 7 --shared --push --wait
has /production/db/pool 7
says 2 'choose one with --source' configsync show HEAD
says 0 /production/db/pool configsync show HEAD --source production
says 0 'live: applied as revision' configsync rollback HEAD --source staging --push --wait
has /production/db/pool 6
has /staging/db/pool 6

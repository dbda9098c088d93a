#!/usr/bin/env bash
# tier: integration
# needs: none
# A source's scope, and its problems, in status, check, source list, log and show.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
git clean -qfdx
printf 'apiVersion: configsync/v1\nname: acme\nroot: config\n' >configsync.yaml
mkdir -p config/{production,staging}
for name in production staging; do echo "host: db.$name" >"config/$name/db.yaml"; done
commit
causes() { { configsync check -o json || true; } | jq -r '[.issues[].cause] | join(" ")'; }
serve_plain
says 0 '' configsync apply

# The output for a whole source has no new fields.
same "$(configsync source list -o json | jq -c .)" '{"sources":["acme"]}'
same "$(configsync status -o json | jq '.sources[0] | has("only") or has("access")')" false

# A change is pending until the next run. A consumer of all keys can't be a canary after it.
background consumer "$program" render --prefix / --instance everything --out "$work/all.json"
says 0 '1 of 1' configsync wait HEAD --consumers / --at-least 1
says 0 'rollouts of source acme: everything' configsync source set acme --only /production/ --reason Split
same "$(causes)" source_change_pending
says 0 'source set' configsync log --all
says 0 '' configsync apply --only /production/
says 0 "after 'source set --only /production/'" configsync log
says 0 "after 'source set --only /production/'" configsync show
says 1 'rollouts of source acme: everything' configsync status
stop consumer
says 1 'has given up keys' configsync check

# A prefix without keys is a problem, so a typo isn't healthy.
says 0 '' configsync apply --source staging --only /staging/ --only /staging/tpyo/ --access ignore
says 1 /staging/tpyo/ configsync check
says 1 'source staging has only: /staging/, /staging/tpyo/; access: ignore' configsync status
says 0 'acme  only: /production/' configsync source list
same "$(configsync source list -o json | jq -cS .scopes)" \
  '{"acme":{"only":["/production/"]},"staging":{"access":"ignore","only":["/staging/","/staging/tpyo/"]}}'
{ configsync status -o json || true; } >"$work/status.json"
same "$(jq -c '[.sources[] | [.only[0], .access]]' "$work/status.json")" '[["/production/",null],["/staging/","ignore"]]'

# The directory that stops a reconciler of 0.13.0 appears in no output.
configsync log --all -o json >"$work/log.json"
configsync show -o json >"$work/show.json"
prints_nothing sed -n '/needs configsync/p' "$work"/{status,log,show}.json

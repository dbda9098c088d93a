#!/usr/bin/env bash
# tier: slow
# needs: none
# A running source is split in two, and staging later moves to its own cluster. Keys, authors and services are unaffected.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

second=http://127.0.0.1:${ports[2]}
in_second() { CONFIGSYNC_ENDPOINTS=$second "$@"; }
commit_as() { git add -A && git commit -qm "Change by $1" --author "$1 <${1,}@example.com>"; }
values() { configsync get --prefix "$1" -o json | jq -cS .keys; }
authors() { configsync blame "$1" -o json | jq -c 'map([.key, .change.author])'; }
has_authors() { same "$(authors "$1")" "$2"; }
starts() { same "$(xargs <"$work/$1.starts")" "$2"; } # ENVIRONMENT REPLICAS
is_delivered() { configsync wait HEAD --source "$1" --consumers "/$2/" --timeout "${PATIENCE:-240}"; } # SOURCE ENVIRONMENT

# Starts or restarts the first cluster's reconciler. Each argument has the settings of one source.
follow() {
  local settings
  [ -z "${pids[run]:-}" ] || ends run 0 TERM
  printf '%s\n' 'apiVersion: configsync/v1' sources: >"$work/run.yaml"
  for settings in "$@"; do
    echo "  - {$settings, url: '$PWD', interval: 1s, secrets: {repository: acme, keyFiles: ['$key']}}"
  done >>"$work/run.yaml"
  background run "$program" run --config "$work/run.yaml"
}

mkdir base staging production
echo 'layers: {staging: [base], production: [base]}' >>configsync.yaml
echo 'timeout: 5' >base/api.yaml
commit_as Bob
echo 'replicas: 1' >staging/api.yaml
seal staging/db.yaml password test
commit_as Cara
echo 'replicas: 3' >production/api.yaml
seal production/db.yaml password live
commit_as Dan

serve
follow 'name: acme, history: full'
eventually has /production/api/replicas 3
for name in staging production; do
  # shellcheck disable=SC2016  # The service's shell expands the variable.
  background "$name" "$program" exec --prefix "/$name/api/" --instance "$name" -- \
    sh -c 'echo "$REPLICAS" >>"$1.starts" && echo $$ >"$1.pid" && exec sleep infinity' sh "$work/$name"
  eventually is_delivered acme "$name"
done
staging_values=$(values /staging/) production_values=$(values /production/)
staging_authors=$(authors /staging/) production_authors=$(authors /production/)
same "$(jq -c 'map(.[1])' <<<"$staging_authors")" '["Cara","Bob","Cara"]'

# The running reconciler still has the previous settings, so the change stays pending.
says 1 overlaps apply --repo . --source staging --only /staging/ --access ignore --secret-repository acme
says 0 'next run' configsync source set acme --only /production/ --reason 'Staging gets its own source'
says 1 'pending change' configsync status

# Staging's keys stay, without an owner.
follow 'name: acme, only: [/production/]'
eventually says 1 'no source has taken over' configsync status
same "$(values /staging/)" "$staging_values"

follow 'name: acme, only: [/production/]' 'name: staging, only: [/staging/], access: ignore'
eventually configsync status
eventually is_delivered staging staging
eventually is_delivered acme production
same "$(values /staging/)$(values /production/)" "$staging_values$production_values"
eventually has_authors /staging/ "$staging_authors"
has_authors /production/ "$production_authors"

# Each service restarts once, for this commit, and so never for the split.
echo 'replicas: 2' >staging/api.yaml
echo 'replicas: 4' >production/api.yaml
commit_as Eve
eventually is_delivered staging staging
eventually is_delivered acme production
starts staging '1 2'
starts production '3 4'
staging_values=$(values /staging/) production_values=$(values /production/)
staging_authors=$(authors /staging/)

# Staging gets its own key. The first cluster needs it too, for as long as it publishes staging.
echo 'files: [{match: "staging/**", sealTo: staging.pub}]' >>configsync.yaml
says 0 wrote configsync secret keygen --seal-to staging.pub --out "$work/staging.key" --no-recovery
says 0 'was sealed to .configsync.pub' configsync secret rotate --seal-to staging.pub --secret-key "$key" --no-commit
says 0 'stores 1 key' configsync secret hold "$work/staging.key" --source staging
commit
says 0 'has revision' configsync wait HEAD --timeout "${PATIENCE:-240}"

background second "$program" server --data-dir "$work/second" --listen-client-urls "$second" \
  --listen-peer-urls "http://127.0.0.1:${ports[3]}" --encryption-config "$work/encryption.yaml"
eventually in_second configsync get --prefix /none
background second-run "$program" run --endpoints "$second" --repo . --interval 1s --source staging --only /staging/ \
  --secret-repository acme --secret-key "$work/staging.key"
eventually in_second has /staging/db/password test
same "$(in_second values /staging/)" "$staging_values"
same "$(in_second values /production/)" '{}'
# The new cluster knows only Git, where Ada's rotation is the last change of the secret.
eventually in_second has_authors /staging/ "${staging_authors/Cara/Ada}"

# Removing staging from the first cluster leaves production alone.
ends staging 143 TERM
follow 'name: acme, only: [/production/]'
says 0 'removed source staging' configsync source remove staging --yes --reason 'Moved to its own cluster'
same "$(values /staging/)$(values /production/)" "{}$production_values"
starts production '3 4'

echo 'timeout: 6' >base/api.yaml
commit
eventually has /production/api/timeout 6
eventually in_second has /staging/api/timeout 6
same "$(values /staging/)" '{}'

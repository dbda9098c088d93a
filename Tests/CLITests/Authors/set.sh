#!/usr/bin/env bash
# tier: integration
# needs: helm python:consumers
# `set` edits the working tree as other parsers and Helm read it, and a refusal leaves all files as they are.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
mkdir base staging production
echo 'layers: {staging: [base], production: [base]}' >>configsync.yaml
printf '# Shared\r\ntimeout: 5\r\nversion: latest\r\nmode: fast\r\n' >base/api.yaml
printf '# Staging\r\nreplicas: 2 # few\r\noffset: 0\r\n' >staging/api.yaml
printf '# Database\r\n[pool]\r\nsize = 1 # each\r\nname = "a"\r\n' >staging/db.toml
echo 'replicas: 4' >production/api.yaml
seal production/api.yaml password canary-old
echo '{"properties": {"timeout": {"maximum": 60}}}' >.api.json
echo "function(config, previous) if config['/staging/api/replicas'] > 9 then ['too many'] else []" >.limit.jsonnet
printf 'files: [{match: "*/api.yaml", schema: .api.json}]\npolicies: [.limit.jsonnet]\n' >>configsync.yaml
commit

says 1 '[schema.' configsync set staging/api/timeout 61
says 1 'too many' configsync set staging/api/replicas 10
says 1 "Did you mean '/staging/api/timeout'" configsync set staging/api/timout 1
says 1 'secret seal /production/api/password' configsync set staging/api/timeout 1 production/api/password canary-new
says 2 'two arguments' configsync set production/api/password=canary-new
says 2 "put '--'" configsync set production/api/password -canary-new
says 2 --push configsync set staging/api/timeout 1 --wait
says 2 'github, gitlab and gitea' configsync set staging/api/timeout 1 --pull-request bitbucket
says 0 '5 → 1' configsync set staging/api/timeout 1 --dry-run
says 0 'Nothing to change' configsync set staging/api/timeout 5
prints_nothing git status --porcelain
says 1 '' grep canary-new "$work/commands.log"

says 0 '~ /staging/api/timeout: 5 → 2  (staging/api.yaml:4, overrides base/api.yaml:2)' configsync set staging/api/timeout 2
says 0 'Edited 2 files' env -C staging "$program" set staging/api/version 1.20 staging/api/mode off staging/api/offset -1 \
  staging/db/pool/size 3 staging/db/pool/name 2024-01-01
same "$(git diff --numstat | paste -sd' ' | tr '\t' ' ')" '4 1 staging/api.yaml 2 2 staging/db.toml'
says 1 '' grep -v $'\r$' staging/*
"$(python_of consumers)" - <<'END'
import tomllib, yaml
api = yaml.safe_load(open("staging/api.yaml"))
assert api == {"replicas": 2, "offset": -1, "timeout": 2, "version": "1.20", "mode": "off"}, api
assert tomllib.load(open("staging/db.toml", "rb")) == {"pool": {"size": 3, "name": "2024-01-01"}}
END
same "$(configsync set production/api/timeout --from staging/api/timeout -o json | jq -c '[.files, .changes[].new, .live]')" \
  '[["production/api.yaml"],"2",false]'

# Commands that run at once keep each other's edits.
git checkout -q .
for name in a b c d; do background $name "$program" set --new staging/api/$name 1; done
for name in a b c d; do ends $name 0; done
same "$(grep -c '^[a-d]: 1' staging/api.yaml)" 4

# A file that Git checks out with CRLF keeps them.
git checkout -q . && echo 'production/* text eol=crlf' >.gitattributes && commit
rm production/api.yaml && git checkout -q production
says 0 Edited configsync set production/api/mode slow
says 1 '' grep -v $'\r$' production/api.yaml

git init -q -b main ../chart && cd ../chart
mkdir -p api/templates
printf 'apiVersion: v2\nname: api\nversion: 1.0.0\n' >api/Chart.yaml
printf 'image:\n  tag: "1.9" # pinned\nreplicas: 1\n' >api/values.yaml
for name in dev staging production; do echo 'replicas: 2' >api/values-$name.yaml; done
printf 'kind: ConfigMap\napiVersion: v1\nmetadata: {name: api}\ndata: {{ toJson .Values }}\n' >api/templates/values.yaml
says 0 environments configsync init --adopt
template() { helm template api -f "api/values-$1.yaml"; }
before=$(template production)
says 0 api/values-staging.yaml configsync set staging/api/image/tag 1.10
same "$(template staging)" "${before/1.9/1.10}"
for name in dev production; do same "$(template $name)" "$before"; done

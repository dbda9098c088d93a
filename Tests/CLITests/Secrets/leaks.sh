#!/usr/bin/env bash
# tier: integration
# needs: age python:secrets vault
# Secrets that begin with "canary" enter three members and a daemon through every input. Afterwards no file,
# output, metric, webhook, backup or byte between the members has one, and a crash dumps no core.
# shellcheck source=Tests/CLITests/scenario.sh disable=SC2016  # `$` is configsync's, not the shell's.
. "$(dirname "$0")/../scenario.sh"
recorder=$(dirname "$0")/recorder.py
ulimit -c "$(ulimit -Hc)"

# Starts a recorder, and sets $address to its URL.
record() { # NAME [PORT]
  background "$1" python3 "$recorder" "$work/$1" "${@:2}"
  eventually test -s "$work/$1.port"
  address=http://127.0.0.1:$(<"$work/$1.port")
}

member() {
  background "m$1" "$program" server --name "m$1" --data-dir "$work/m$1" --initial-cluster "${cluster#,}" \
    --listen-client-urls "http://127.0.0.1:${ports[2 * $1]}" --listen-peer-urls "http://127.0.0.1:${ports[2 * $1 + 1]}" \
    --initial-advertise-peer-urls "${peers[$1]}" --encryption-config "$work/encryption.yaml" --log-level trace \
    --election-timeout 5s
}

cluster="" peers=()
for n in 0 1 2; do
  record "peer$n" "${ports[2 * n + 1]}"
  cluster+=",m$n=$address" peers+=("$address")
done
for n in 0 1 2; do member "$n"; done
record webhook
serve_vault

mkdir "$work/mounted"; echo canary-file >"$work/mounted/a"
vault kv put secret/a b=canary-vault
age-keygen -o "$work/age.key"
echo "files: [{match: '*.env', syntax: env}, {match: a.yaml, schema: s.json}, {match: b.json, encode: document}]" \
  >>configsync.yaml
echo '{"properties": {"x": {"pattern": "yaml$"}}}' >s.json
printf 'visible: control-value\nf: !from file:a\nv: !from vault:secret/a#b\nurl: u:${./x}@h\n' >a.yaml
for file in a.yaml b.json c.toml d.env; do seal "$file" x "canary-$file"; done
echo "{x: {'\$sealed': '$(echo canary-jsonnet | configsync secret seal e.jsonnet x --print)'}}" >e.jsonnet
EDITOR="sed -i s/canary-c.toml/canary-edited/" says 0 wrote configsync secret edit c.toml --secret-key "$key"
for name in sops imported; do
  echo "x: canary-$name" | sops --encrypt --age "$(age-keygen -y "$work/age.key")" --input-type yaml --output-type yaml \
    /dev/stdin >"$name.yaml"
done
says 0 wrote configsync secret import imported.yaml --secret-key "$work/age.key"
commit

export CONFIGSYNC_SECRET_FOLDER=$work/mounted CONFIGSYNC_CACHE_DIR=$work/cache
eventually configsync secret hold "$key" "$work/age.key" --source acme
says 1 "(sealed)" configsync plan --out "$work/plan"
jq -r '.changes[].new | implode' "$work/plan" >"$work/plan.txt"
echo signing-key >"$work/signing"
background daemon "$program" run --interval 200ms --log-level trace --listen-metrics "127.0.0.1:${ports[6]}" \
  --notify-url "$address" --notify-secret-file "$work/signing"
eventually has /a/url u:canary-a.yaml@h
same "$(configsync get --prefix / | grep -c canary)" 10

etcdctl put /private/a canary-prefix
printf 'value("/private/a") != "canary-compare"\n\nput /private/b canary-txn\n\nput /private/b canary-else\n\n' | etcdctl txn
curl -sf "$CONFIGSYNC_ENDPOINTS/v3/kv/put" -d "{\"key\": \"$(printf /private/c | base64)\", \"value\": \"$(printf canary-http | base64)\"}"
etcdctl put /a/x canary-drift
eventually has /a/x canary-a.yaml
seal a.yaml x canary-refused; commit
eventually grep -q '"refused"' "$work/webhook"
says 0 "" configsync suspend --source acme --reason plans
seal a.yaml x canary-second-yaml; git rm -q c.toml; commit
for form in text json markdown; do
  says 1 "(sealed)" configsync plan -o "$form"
  says 1 "(sealed)" configsync diff HEAD^..HEAD -o "$form"
done
says 0 "" configsync resume --source acme --reason planned
eventually has /a/x canary-second-yaml
for form in text json sarif junit github; do says 0 "" configsync validate -o "$form"; done
for form in text json; do
  says 0 "(sealed)" configsync build -o "$form"
  says 0 "(sealed)" configsync history /a/x -o "$form"
  says 0 "(sealed)" configsync show "$(git rev-parse HEAD)" -o "$form"
  for command in log blame status check; do eventually says 0 "" configsync "$command" -o "$form"; done
  says 0 sops configsync secret status --secret-key "$key" --secret-key "$work/age.key" -o "$form"
done
says 0 "(sealed)" configsync build --explain /a/url
for n in 0 2 4 6; do says 0 configsync_ curl -s "http://127.0.0.1:${ports[n]}/metrics"; done
configsync snapshot save "$work/backup"

# The shell says "core dumped" wherever the system sends the core.
for name in daemon m0; do
  { kill -SEGV "${pids[$name]}" && wait "${pids[$name]}"; } 2>>"$work/crashes" || true
  unset "pids[$name]"
done
same "$(grep -c 'Segmentation fault' "$work/crashes")" 2
says 1 "" grep "core dumped" "$work/crashes"
for name in "${!pids[@]}"; do stop "$name"; done
git log -p >"$work/history"

# The search finds a value that is no secret in each kind of place.
for place in m0/log m1/state backup plan.txt commands.log history; do grep -rq control-value "$work/$place"; done
grep -q control-value "$work"/peer?
master=$(<"$work/master.key")
rm -r "$work"/{*.key,mounted,token,vault.log}
# The word in clear text, in hexadecimal, as numbers, and in base64 at each of the three offsets.
says 1 "" grep -rlF -e canary -e 63616e617279 -e 99,97,110,97 -e '99, 97, 110, 97' -e Y2FuYXJ5 -e NhbmFyeS -e jYW5hcnkt \
  -e SECRET-KEY-1 -e "$master" "$work"

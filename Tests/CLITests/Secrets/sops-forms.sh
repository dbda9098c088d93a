#!/usr/bin/env bash
# tier: slow
# needs: age python:secrets
# Less common files of the real sops: merge keys, whole files, nothing encrypted, comment rules and `$schema`.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
live() { configsync get --prefix /p/ -o json | jq -S .; }
encrypt() { sops --encrypt --in-place --age "$recipient" "${@:2}" "$1"; }

age-keygen -o "$work/age.key"
recipient=$(age-keygen -y "$work/age.key")
echo 'files: [{match: w/*.key, encode: raw}, {match: p/*.ini, syntax: ini}]' >>configsync.yaml
mkdir p w
cat >p/merged.yaml <<'END'
base: &base {password: one, pool: 5}
more: &more {pool: 6, user: two}
production:
  <<: [*base, *more]
  password: three # Inline.
END
cat >p/comments.yaml <<'END'
open: 1
# enc
closed: {a: 1}
list:
  - 1
  # enc
  - 2
inline: 3 # enc
END
cp p/comments.yaml p/inverse.yaml
printf '[s]\n; enc\na = 1\nb = 2\nc = 3\n' >p/comments.ini
echo 'replicas: 3' >p/nothing.yaml
echo '{"required": ["port"]}' >.schema.json
printf '%s\n' "\$schema: ../.schema.json" 'port: 1' >p/schema.yaml
expected=$(configsync build -o json | jq -S .)
encrypt p/merged.yaml
encrypt p/schema.yaml
encrypt p/nothing.yaml --encrypted-regex '^password$'
encrypt p/comments.yaml --encrypted-comment-regex enc
encrypt p/comments.ini --encrypted-comment-regex enc
encrypt p/inverse.yaml --unencrypted-comment-regex '^ enc'
printf 'binary\0\377\n' | tee w/tls.key >"$work/tls.key"
echo 'a = "b"' >w/app.toml
encrypt w/tls.key
encrypt w/app.toml
commit
says 0 secret.whole-file configsync validate
grep -q schema.unchecked "$work/commands.log"

SOPS_AGE_KEY=$(printf 'AGE-PLUGIN-OTHER-1QQ\n' | cat - "$work/age.key" | sed 's/$/\r/')
export SOPS_AGE_KEY
serve
says 0 "1 applied" configsync apply
same "$(live)" "$expected"
has /w/app.toml 'a = "b"'
same "$(etcdctl get /w/tls.key -w json | jq -r '.kvs[0].value')" "$(base64 "$work/tls.key")"
# This warning names the prefix of age keys, so it must stay out of the log that is searched for keys.
output=$(SOPS_AGE_KEY=unexpanded configsync apply 2>&1)
[[ $output = *"line 1 of SOPS_AGE_KEY"* && $output != *unexpanded* ]]
output=$(SOPS_AGE_KEY=unexpanded configsync apply --secret-key "$work/age.key" 2>&1)
[[ $output != *"not compared"* ]]
# The user's programs may run sops themselves.
SOPS_AGE_KEY=inherited says 0 inherited configsync exec --prefix /p/nothing/ -- printenv SOPS_AGE_KEY
SOPS_AGE_KEY=inherited says 0 inherited configsync lock deploy -- printenv SOPS_AGE_KEY
EDITOR='! env | grep ^SOPS_AGE_KEY= #' says 0 unchanged configsync secret edit p/new.yaml

encrypt w/tls.key; commit
says 1 "after its secrets are decrypted; see the setting 'allowCiphertext'" configsync apply
git reset -q --hard HEAD^
echo "{file: std.parseJson(importstr '../w/app.toml').data}" >p/copy.jsonnet
says 1 secret.ciphertext configsync validate
rm p/copy.jsonnet
SOPS_AGE_KEY=$(<"$work/age.key") sops --decrypt --in-place w/tls.key
says 1 secret.declassified configsync validate
git checkout -q .
sed -i '1i password: canary' p/nothing.yaml
says 1 secret.plaintext configsync diff
git checkout -q .

says 0 wrote configsync secret import p/*
commit
says 1 "" git grep 'ENC\[' p
says 0 "+0 -0" apply
same "$(live)" "$expected"
says 1 "" grep -E 'canary|AGE-SECRET' "$work/commands.log" "$work/server.log" -q

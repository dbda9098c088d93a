#!/usr/bin/env bash
# tier: integration
# needs: age python:secrets
# Files of the real sops and age publish the same keys as their clear text, before and after `secret import`.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
live() { configsync get --prefix /p/ -o json | jq -S .; }

age-keygen -o "$work/age.key"
recipient=$(age-keygen -y "$work/age.key")
export SOPS_AGE_KEY_FILE=$work/age.key
echo "files: [{match: p/*.env, syntax: env}, {match: p/*.ini, syntax: ini}, {match: p/many.yaml, documents: index}]" \
  >>configsync.yaml
mkdir p
cat >p/a.yaml <<'END'
# A comment.
text: "two\nlines: ü"
numbers: {whole: -5, part: 1.5}
flag: true
nothing: null
empty: ""
list:
  # Another.
  - 1
  - {inner: x}
rest_unencrypted: {port: 5432, large: 1e+30, small: 1.5e-09, flag: false}
END
cp p/a.yaml p/only.yaml
echo '{"a": 1, "list": [true, "x"], "port_unencrypted": 5432}' >p/b.json
printf '# A comment.\nA=x y\nexport B="quoted"\nPORT_unencrypted=5432\n' >p/c.env
printf 'top = 1\n; A comment.\n[s]\na = x\nport_unencrypted = 5432\n' >p/d.ini
printf 'a: 1\n---\nb: 2\nport_unencrypted: 5432\n' >p/many.yaml
printf '\xef\xbb\xbfA=one\r\nB="two"\r\nC_unencrypted=three\r\n' >p/windows.env
expected=$(configsync build -o json | jq -S .)
files=(p/{a.yaml,b.json,c.env,d.ini,many.yaml})
for file in "${files[@]}" p/windows.env; do sops --encrypt --in-place --age "$recipient" "$file"; done
sops --encrypt --in-place --mac-only-encrypted --age "$recipient" p/only.yaml
commit
says 0 "/p/c/B = (sealed)" configsync build
serve
says 0 "1 applied" configsync apply
same "$(live)" "$expected"

for file in "${files[@]}"; do
  sed -i -E '/port|PORT/s/5432/5433/' "$file"; commit
  says 1 "its checksum does not match" configsync apply
  SOPS_AGE_KEY_FILE='' says 1 secret.unopened configsync apply
  git reset -q --hard HEAD^
done
sed -i 's/port: 5432/port: 5433/' p/only.yaml
says 0 true configsync secret open p/only.yaml flag
sed -i /whole:/d p/only.yaml
says 1 "its checksum does not match" configsync secret open p/only.yaml flag
sed -i 's/^    age:/    pgp:/' p/a.yaml
says 1 "sops updatekeys" configsync validate
git checkout -q .

# An editor on Windows saves the files.
sed -i -e 's/$/\r/' -e '1s/^/\xef\xbb\xbf/' "${files[@]}"; commit
says 0 "+0 -0" configsync apply
says 0 "2 encrypted comments dropped" configsync secret import p/*
commit
says 1 "" git grep -E '^sops|"sops"|\[sops|ENC\['
SOPS_AGE_KEY_FILE='' says 0 "+0 -0" apply
same "$(live)" "$expected"

#!/usr/bin/env bash
# tier: slow
# needs: none
# Once a password is sealed, no command shows its earlier plaintext or a copy, even after the key is gone.
# shellcheck source=Tests/CLITests/Console/console.sh
. "$(dirname "$0")/../Console/console.sh"

hidden() {
  local format output
  for format in text json; do
    output=$(configsync "$@" -o $format 2>&1 || true)
    [[ $output != *canary* && ($output == *sealed* || $output == *hidden*) ]] || same "$output" 'a hidden value'
  done
}

serve_plain --encryption-config "$work/encryption.yaml" --listen-console "$CONSOLE"
# shellcheck disable=SC2016  # These are references.
printf 'host: db\npassword: canary-word\nurl: db://${./password}\nold: x-${./password}\n' >app.yaml
publish
sed -i /^old/d app.yaml
seal app.yaml password canary-word
commit
hidden diff HEAD^..HEAD
hidden plan --secret-key "$key"
says 0 '' apply
hidden rollback --emergency --dry-run --reason test
hidden rollback --allow-plaintext --dry-run
change app.yaml /password/d
for revision in 2 3 4; do hidden show $revision; done
for name in password url old; do hidden history /app/$name; done
says 0 '/app/host = db' configsync show 2

# One password moves to another file, and a copy of another outlives its sealing.
printf 'token: canary-moved\npin: canary-copied\ncopy: canary-copied\n' >db.yaml
publish
sed -i /^token/d db.yaml
seal db.yaml pin canary-copied
echo 'token: x' >vault.yaml
seal vault.yaml token canary-moved
commit
hidden plan
hidden plan --rev HEAD --base HEAD^
hidden diff HEAD^..HEAD
says 0 '' apply
sed -i /^copy/d db.yaml
commit
hidden plan --secret-key "$key"
says 0 '' apply
hidden history /db/copy

# A syntax error hides from the guard that a secret has become plaintext.
for text in '"canary-new' '*canary-new' 'canary-new\nport: [1'; do
  printf 'pin: %b\n' "$text" >db.yaml
  commit
  says 1 'has lost a secret' apply
  rm "$work/commands.log"
  says 1 '' apply
  says 1 '' configsync status
  says 0 /.configsync/sources/ configsync get --prefix /.configsync/
  says 1 '' grep canary- "$work/commands.log"
done

# A value is refused in plaintext, then goes live, and is sealed in the end; another one gets a new name.
rm db.yaml
printf 'word: canary-late\nword: x\n' >late.yaml
commit
says 1 refused apply
printf 'word: canary-late\nformer: canary-renamed\n' >late.yaml
publish
sed -i s/former/current/ late.yaml
seal late.yaml word canary-late
seal late.yaml current canary-renamed
publish
hidden diff HEAD^..HEAD
hidden diff HEAD~6..HEAD^ --prefix /late/word
same "$(configsync show HEAD~2 -o json | jq -c '[.findings[] | [.code, .lines]]')" '[["key.duplicate",null]]'

# A key is deleted, and comes back as a secret.
printf 'size: 1\ncode: canary-back\n' >back.yaml
publish
plain=$(revision_of /back/code)
change back.yaml /code/d
seal back.yaml code canary-back
publish
for page in keys blame; do answers "$page?under=/back/&at=$plain" '.rows[0].value | has("sealed")' true; done

# A file is renamed, a copy is deleted, and only then is the value sealed.
printf 'phrase: canary-before\nspare: x-canary-before\n' >first.yaml
publish
git mv first.yaml second.yaml
publish
change second.yaml /spare/d
seal second.yaml phrase canary-before
publish
for name in first/phrase first/spare second/spare; do hidden history /$name; done

#!/usr/bin/env bash
# tier: integration
# needs: none
# A secret that turns into plaintext is refused and never shown, until a trailer declassifies it.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

seal db.yaml password canary
commit
git tag sealed
serve
says 0 "1 applied" apply

printf 'user: app\npassword: canary\n' >db.yaml
says 1 secret.declassified configsync validate
says 1 "(plaintext, hidden)" configsync diff
commit
says 0 "since the latest commit" configsync validate
echo 'a: 1' >other.yaml; commit
says 1 secret.declassified configsync validate --rev HEAD --base sealed
says 1 secret.declassified configsync plan --base sealed
says 1 secret.declassified configsync diff sealed..HEAD -o json
says 1 "(plaintext, hidden)" configsync diff HEAD..sealed -o markdown
says 1 secret.declassified apply
says 0 secret.declassified configsync get --prefix /.configsync/
says 1 "" grep -q canary "$work/commands.log"

git commit -q --allow-empty -m Declassify --trailer 'Configsync-Allow-Plaintext: true'
apply >/dev/null 2>&1 || true
has /other/a 1

seal db.yaml password other; commit
says 0 "1 applied" apply
says 1 "add --allow-plaintext" configsync rollback HEAD
says 0 "" configsync rollback HEAD --allow-plaintext
says 0 "1 applied" apply
has /db/password canary

# A first sync replays the old history without refusing any of it.
stop server
rm -r "$work/data"
serve
says 0 "6 applied" apply --history full

printf 'password={cipher}%064d\n' 1 >"$work/app.properties"
says 1 "--allow-ciphertext" configsync import --from "$work/app.properties" "$work/imported"
says 0 "imported 1 key" configsync import --from "$work/app.properties" --allow-ciphertext spring "$work/imported"

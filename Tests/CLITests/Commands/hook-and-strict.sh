#!/usr/bin/env bash
# tier: integration
# needs: none
# The generated hook sees waivers and reverts, and `--strict --base` fails only on the warnings that a change adds.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
save() { git add -A && git commit -qm "$1"; }
check() { configsync validate --strict --rev HEAD --base main; }

configsync init "$work/clone" >/dev/null
cd "$work/clone"
git checkout -q -B main
mkdir "$work/bin" && ln -s "$program" "$work/bin/configsync" && PATH=$work/bin:$PATH
git config core.hooksPath .githooks
printf 'hostname: localhost\nversion: 1.9\nmode: on\n' >config/base/shop.yaml
echo 'hostname: db' >config/production/shop.yaml
save First

# A waiver counts in the title and as a trailer, but not in one of Git's comments.
git switch -qc zip
echo 'zip: 01234' >config/staging/mail.yaml
says 1 number.leading-zero save Zip
says 1 number.leading-zero save $'Zip\n\n# Configsync-Allow-Ambiguous: true'
save $'Zip\n\nConfigsync-Allow-Ambiguous: true'
git rm -q config/production/shop.yaml
says 0 'warning: removing this layer' configsync validate
says 1 'error: removing this layer' save 'Tidy up'
save '#12 Tidy up [allow-prune]'

# A merge brings what its commits have waived.
git switch -qc merging main
git merge -q --no-ff --no-edit zip

# A revert may bring a mistake back, also under a hook that has no message.
echo 'zip: "01234"' >config/staging/mail.yaml
save Quote
git revert --no-commit HEAD
says 0 'warning:' configsync validate
git revert --quit
says 1 number.leading-zero configsync validate
save 'Revert "Quote"'

git switch -qc typo main
echo 'hostnmae: db2' >config/production/shop.yaml
save 'Move the database'
says 1 key.misspelled check
says 1 '1 warning that the base has, too' check
says 1 '' grep -q text.boolean <<<"$(check)"
git commit -q --amend -m 'Move the database [allow-ambiguous]'
says 0 valid check

# An edit leaves nothing that needs a waiver, and writes what it was given.
git switch -qc edits main
says 1 number.lossy configsync set staging/shop/version 1.10
configsync unset production/shop/hostname
holds config/production/shop.yaml '{}'
configsync set staging/shop/banner '' --new
holds config/staging/shop.yaml 'banner: ""'
save Edits
says 0 valid check
configsync set production/shop/hostname db
holds config/production/shop.yaml 'hostname: db'

# The default of an override is renamed while its pull request is open.
git checkout -q . && git switch -qc late main
echo 'mode: fast' >>config/production/shop.yaml && save Fast
git switch -q main && sed -i 's/^mode: on/speed: slow/' config/base/shop.yaml && save Rename
git switch -q late
says 1 key.orphaned check

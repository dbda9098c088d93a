#!/usr/bin/env bash
# tier: integration
# needs: none
# A handover keeps a rotated secret, and an operator reads the secrets of only one source.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

serve
echo 'size: 1' >app.yaml
seal pay.yaml token rotated
publish
mkdir "$work/pay"
cp .configsync.pub "$work/pay"
rm pay.yaml
echo 'delegate: [/pay/]' >>configsync.yaml
seal app.yaml token other
publish

cd "$work/pay"
git init -q -b main
printf 'apiVersion: configsync/v1\nname: pay\nprefix: /pay/\n' >configsync.yaml
seal _.yaml token revoked
commit
says 1 'may have been rotated' apply --source pay
has /pay/token rotated
seal _.yaml token rotated
commit
says 0 '' apply --source pay

for user in root otto; do says 0 '' configsync auth user add $user --new-password word; done
says 0 '' configsync auth init --source pay --prefix /pay/ --admin ada --operator otto
says 0 '' configsync auth enable
has /pay/token rotated --user otto:word
has /app/token '(sealed)' --user otto:word
has /app/size 1 --user otto:word

#!/usr/bin/env bash
# tier: integration
# needs: vault
# A real Vault has secrets that a repository refers to, and takes the place of a local master key.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_vault
serve
vault kv put secret/db password=one
printf 'a: !from vault:secret/db#password\nb: !from vault:secret/data/db#password\n' >app.yaml; commit
says 0 "1 applied" apply
has /app/a one
has /app/b one
vault kv put secret/db password=two
says 1 "other value" configsync plan
says 0 "refreshed  /app/a" apply
has /app/b two
says 0 '"vault:secret/db#password":"2"' etcdctl get --prefix /.configsync/

for reference in secret/db#missing secret/missing#a auth/token/lookup-self#id; do
  echo "c: !from vault:$reference" >more.yaml; commit
  says 1 secret.unopened apply
  git reset -q --hard HEAD^
done

vault secrets enable transit; vault write -f transit/keys/configsync
transit="vault: {address: '$VAULT_ADDR', tokenFile: token, key: configsync}"
master_keys "local: {file: master.key}, $transit"
says 0 "or vault:transit/configsync" configsync secret master rotate
master_keys "$transit"
says 0 "with vault:transit/configsync" configsync secret master rotate
rm "$work/master.key"
vault write -f transit/keys/configsync/rotate
stop server; serve
has /app/a two

vault operator seal
says 1 "it is sealed" configsync secret master status
says 0 "secrets are not compared" apply
echo "c: !from vault:secret/new#a" >more.yaml; commit
says 2 "it is sealed" apply

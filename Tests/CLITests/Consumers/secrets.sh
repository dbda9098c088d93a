#!/usr/bin/env bash
# tier: integration
# needs: none
# A consumer delivers a secret or refuses it, and `render` keeps it from other users and from Git.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
serve_plain --encryption-config "$work/encryption.yaml" --bcrypt-cost 4
printf 'host: a\nversion: "1.10"\n' >shop.yaml
cat >access.yaml <<'END'
apiVersion: configsync/v1
roles: {team: [{prefix: /shop/, as: team}], service: [{prefix: /shop/, as: service}], typo: [{prefix: /shpo/, as: service}]}
bindings: [{role: team, identities: [cara]}, {role: service, identities: [shop]}]
END
says 0 "there is no key under '/shpo/'" configsync validate
for user in root cara shop manual; do configsync auth user add $user --new-password pw; done
configsync auth init --source acme --prefix / --admin root && configsync auth enable
export CONFIGSYNC_USER=root CONFIGSYNC_PASSWORD=pw
ship() { commit && apply >/dev/null; }
ship

configsync auth role add manual && configsync auth role grant manual read --prefix /shop/ && configsync auth user give-role manual manual
says 0 'version: "1.10"' configsync get --prefix /shop/ -o yaml --user manual
configsync auth role revoke manual --prefix /shop/
prints_nothing jq -r '.. | strings | select(contains("shop"))' <(configsync auth role get manual -o json)

# Both start before the prefix has a secret.
git init -q "$work/service" && cd "$work/service"
for user in cara shop; do
  install -m 644 /dev/null $user.json
  background $user "$program" render --prefix /shop/ --out $user.json --user $user --instance $user
  eventually grep -q host $user.json
done
(cd "$work/repository" && seal shop.yaml key hunter2 && ship)
eventually grep -q hunter2 shop.json
prints_exactly 640 stat -c %a shop.json
logs shop 'other users may no longer read it'
prints_exactly '?? cara.json' git status --porcelain
logs cara 'as: service'
says 1 '' grep key cara.json
stop shop

consumers=(
  'exec --once --prefix /shop/ -- env' 'render --once --prefix /shop/ --out once.json' 'render --prefix /shop/ --format json'
  "flags --prefix /shop/ --listen 127.0.0.1:${ports[2]}" 'get --prefix /shop/ -o env' 'get /shop/key -o env'
)
for consumer in "${consumers[@]}"; do
  # shellcheck disable=SC2086
  if output=$(CONFIGSYNC_USER=cara configsync $consumer 2>&1); then same "$consumer" 'a failure'; fi
  [[ $output = *'/shop/key'*'as: service'* && $output != *'(sealed)'* ]] || same "$output" "the refusal of $consumer"
done
has /shop/key '(sealed)' --user cara

# A consumer gets the secret once its role allows that.
(cd "$work/repository" && sed -i 's/\[shop\]/[shop, cara]/' access.yaml && ship)
eventually grep -q hunter2 cara.json

once() { configsync render --once --prefix /shop/ --out public.json "$@"; }
install -m 644 /dev/null public.json
echo '{{ host }}' >host.tpl
once --template host.tpl
says 1 'everyone can read' once
holds public.json a
once --mode 0644
(cd "$work/repository" && sed -i 's/host: a/host: b/' shop.yaml && ship)
once
prints_exactly 644 stat -c %a public.json

install -m 644 /dev/null public.env
background exec "$program" exec --prefix /shop/ --env-file public.env --signal HUP -- tail --pid $$ -f /dev/null
eventually grep -q hunter2 public.env
prints_exactly 640 stat -c %a public.env

#!/usr/bin/env bash
# tier: slow
# needs: chromium gitea python:browser
# Three members with permissions, a reconciler, two consumers and a real Gitea, for screens.py.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/console.sh"
# shellcheck source=Tests/CLITests/gitea.sh
source "$project/Tests/CLITests/gitea.sh"
by() { git add -A && git -c "user.name=$1" commit -q -m "$2" -m "${3:-}"; }
cp -r "$project/fixtures/shop/." .
seal config/production/payment.yaml token canary-secret
by 'Maren Holt' 'Bring the shop into Git'
mkdir config/stores
for n in $(seq 101 220); do printf 'open: true\ntills: 2\n' >"config/stores/store$n.yaml"; done
by 'Jiho Park' 'Add the settings of all stores'
sed -i 's/price: 790/price: 690/' config/shared/shipping.jsonnet
by 'Priya Raman' 'Cheaper shipping to the second zone'
git checkout -qb free-shipping
sed -i 's/5000/3500/' config/shared/shipping.jsonnet
by 'Priya Raman' 'Free shipping from 35 euros'
git checkout -q main

# shellcheck disable=SC2119  # Gitea needs no further settings.
serve_gitea
gitea_repository config
git push -q origin main free-shipping
printf '#!/bin/sh\nexec git push -q origin main\n' >.git/hooks/post-commit && chmod +x .git/hooks/post-commit
(umask 077 && gitea_token bot >"$work/token")
export GITEA=$gitea
cat >"$work/sources.yaml" <<END
apiVersion: configsync/v1
sources:
  - name: shop
    url: "$gitea/ada/config.git"
    credentials: {passwordFile: "$work/token", caFile: "$gitea_ca"}
    interval: 1s
    history: full
    drift: report
    secrets: {keyFiles: ["$key"]}
pullRequests: [{source: shop, forge: gitea, tokenFile: "$work/token", caFile: "$gitea_ca"}]
END
names=(kiel oslo riga) consoles=("$CONSOLE" none none)
cluster=$(for n in 0 1 2; do echo "${names[n]}=http://127.0.0.1:${ports[n + 3]}"; done | paste -sd,)
for n in 0 1 2; do
  background "${names[n]}" "$program" server --name "${names[n]}" --data-dir "$work/m$n" --initial-cluster "$cluster" \
    --listen-client-urls "http://127.0.0.1:${ports[n]}" --listen-peer-urls "http://127.0.0.1:${ports[n + 3]}" \
    --election-timeout 5000 --bcrypt-cost 4 --encryption-config "$work/encryption.yaml" \
    --listen-console "${consoles[n]}" --console-name papergrove --console-sources "$work/sources.yaml"
done
eventually configsync check
add_users /staging/
background run "$program" run --config "$work/sources.yaml"
eventually has /shared/shipping/countries/FR/price 690
background first "$program" render --prefix /production/checkout --instance checkout-1 --out "$work/1.env"
background second "$program" render --prefix /production/checkout --instance checkout-2 --out "$work/2.env" \
  --check "! grep -q 'REPLICAS=.*8' \$CONFIGSYNC_FILE || { echo 'more replicas than connections'; false; }"
for n in 1 2; do eventually test -e "$work/$n.env"; done
OTHERS="${pids[oslo]} ${pids[riga]}" browse screens

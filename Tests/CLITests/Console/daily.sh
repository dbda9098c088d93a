#!/usr/bin/env bash
# tier: slow
# needs: chromium gitea python:browser
# From the console's home page, a change of several keys becomes one pull request at a real Gitea, and goes live.
# shellcheck source=Tests/CLITests/Console/gitea-source.sh
source "${0%/*}/gitea-source.sh"
serve_provider never
mkdir base staging production
printf 'layers: {staging: [base], production: [base]}\nfiles: [{match: "*/checkout.yaml", schema: .checkout.json}]\n' >>configsync.yaml
echo 'owners: {/production/: [ada@example.com]}' >>configsync.yaml
echo '{"properties": {"log_level": {"enum": ["debug", "info", "error"]}}}' >.checkout.json
printf 'timeout: 5\nlog_level: info\nexpress_shipping: false\nallowed_origins_for_checkout:\n  - https://shop.example.com # ours\n' >base/checkout.yaml
# shellcheck disable=SC2016 # It is a reference.
printf 'timeout: 9\nhost: db.example.com\nurl: postgres://${./host}/shop\n' >production/checkout.yaml
echo 'log_level: debug' >staging/checkout.yaml
echo 'shards: 2' >base/search.yaml
follow_provider
git rm -q prod.yaml && git commit -qm "Remove a sample" && git push -q && goes_live
background checkout "$program" render --prefix /production/checkout/ --instance checkout-1 --out "$work/checkout.json"
rollout /production/checkout/ --at-least 1

browse daily
number=1 && press merge && goes_live
same "$(git diff --name-only HEAD~)" production/checkout.yaml
has /production/checkout/timeout 5
has /production/checkout/log_level error
has /production/checkout/express_shipping true
has /production/checkout/allowed_origins_for_checkout '["https://shop.example.com","https://example.org"]'
has /staging/checkout/express_shipping false
AFTER_MERGE=1 browse daily

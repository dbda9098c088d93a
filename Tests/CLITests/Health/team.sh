#!/usr/bin/env bash
# tier: integration
# needs: none
# With only the manual's grants, a team sees the rejection of its own consumer, and nothing of another team's.
# shellcheck source=Tests/CLITests/Health/health.sh
source "${0%/*}/health.sh"
serve_monitored --bcrypt-cost 4
for name in shop other; do printf 'size: 1\nneeded: 1\n' >$name.yaml; done
publish
add_users /shop/ >/dev/null
for prefix in .type:/shop/ /.configsync/sources/ /.configsync/consumers/shop/; do
  configsync auth role grant guest read --prefix $prefix >/dev/null
done
team() { configsync "$@" --user guest:guestpw; }
consume() { # NAME
  # shellcheck disable=SC2016  # The check's shell expands it.
  background "$1" "$program" render --prefix "/$1/" --instance "$1-1" --out "$work/$1.json" --check 'grep -q needed "$CONFIGSYNC_FILE"'
}
consume shop
consume other
rollout / --at-least 2 >/dev/null
answers_for_team() { post session '{"name": "guest", "password": "guestpw"}' >/dev/null && answers "$@"; }
answers_for_team 'consumers?offset=0' '[.consumers[] | .instance, .state]' '["shop-1","running"]'

change other.yaml /needed/d
eventually says 1 other-1 configsync status
says 0 'Partly checked' team status

# The help's examples have no final slash, and the latest change is another team's.
for command in log blame; do says 0 Ada team $command shop; done
for name in shop /shop; do says 0 /shop/size team get --prefix $name; done
says 0 /shop/size team show
says 0 '1 of 1' team wait --consumers shop
says 1 permission team log other
says 1 "did you mean '/shop/size'" team get shop/size
says 1 "did you mean '/shop/'" configsync exec --user guest:guestpw --prefix shop/ -- true
says 1 "did you mean '/shop/'" configsync exec --user root:rootpw --prefix shop/ -- true
says 0 'not checked: consumers and relays outside /shop/' team check

# The commit only deletes a key, and the consumer first reads it at a later revision.
ends shop 0 TERM
change shop.yaml /needed/d
revision=$(revision_of /.configsync/sources/acme/head)
configsync put /unrelated 1 >/dev/null
consume shop
eventually says 1 'consumer shop-1 rejected' team status
says 1 shop-1 team wait HEAD --consumers /shop/
says 0 /shop/needed team show HEAD
same "$(team show HEAD~2 -o json | jq -c '[.keys[].key, .isComplete]')" '["/shop/needed","/shop/size",false]'
says 0 Ada team log /shop/
answers_for_team 'consumers?offset=0' '[.consumers[] | .state, .rejectedCommit]' "[\"rejected\",$revision]"
answers status '.attention[0].consumers[0].rejectedCommit' "$revision"

configsync compact "$revision" >/dev/null
same "$(team show HEAD~2 -o json | jq -c '[.keys[].key]')" '["/shop/needed","/shop/size"]'

# With the grant for a shared relay, the team is told when it fails, although its consumers' records expire.
change shop.yaml '$ a needed: 2'
says 0 '1 of 1 consumer' team wait HEAD --consumers /shop/
configsync auth role grant guest read --prefix /.configsync/consumers/typo/@relays/ >/dev/null
says 0 'shared relays' team check
configsync auth role grant guest read --prefix /.configsync/consumers/@relays/ >/dev/null
background relay "$program" relay --name zone --prefix / --record-ttl 5s --listen-client-urls "http://127.0.0.1:${ports[4]}"
eventually says 0 '"missing"' team get /.configsync/consumers/@relays/zone
eventually says 0 zone team status
rm "$work/commands.log"
says 0 '' team wait HEAD --consumers /shop/
says 1 '' grep 'not checked' "$work/commands.log"
CONFIGSYNC_ENDPOINTS=http://127.0.0.1:${ports[4]} background relayed "$program" render --prefix /shop/ --instance relayed --out "$work/relayed.json"
rollout /shop/ --at-least 2 >/dev/null
eventually says 0 '"name":"relayed"' etcdctl get --prefix /.configsync/consumers/shop/@recent/
stop relay
eventually says 1 'relay zone has stopped' team status
eventually says 2 'relay zone' team wait HEAD --consumers /shop/ --timeout 5
answers_for_team relays '[.relays[].presence]' '["missing"]'

#!/usr/bin/env bash
# tier: slow
# needs: limits-example namespaces
# timed: a write must succeed at the first attempt, with an election timeout of 1 s
# Three members restart one by one on new addresses, five times, while commits arrive. A reconciler, `exec`, `render`,
# `watch` and a library client that were started before all end up with the last commit.
# shellcheck disable=SC2016 # Another shell expands the variables in single quotes.
# shellcheck source=Tests/CLITests/Failover/members.sh
. "$(dirname "$0")/members.sh"

limit=0
raise_limit() {
  limit=$((limit + 1))
  echo "limits: {itemsPerOrder: $limit, itemsForDiscount: 1, reservation: 1m}" >production/api.yaml
  commit
}
order() { curl -s -X POST "http://127.0.0.1:8080/orders/1000"; }
all_have_the_last_commit() {
  eventually has /production/api/limits/itemsPerOrder $limit
  eventually holds "$work/exec.out" $limit
  eventually grep -q "itemsPerOrder\" *: *$limit\b" "$work/limits.json"
  eventually says 0 "at most $limit items" order
  eventually grep -q "\b$limit\$" "$work/watch.log"
}

# shellcheck disable=SC2119 # The members need no further flags.
start_cluster
mkdir production
raise_limit
background reconciler "$program" run --repo . --interval 1s
eventually has /production/api/limits/itemsPerOrder 1
background exec "$program" exec --prefix /production/api/limits/ -- \
  sh -c 'echo "$ITEMS_PER_ORDER$ITEMSPERORDER" >"$0.out"; echo $$ >"$0.pid"; exec sleep infinity' "$work/exec"
background render "$program" render --prefix /production/api/limits/ --out "$work/limits.json"
background watch "$program" watch /production/api/limits/itemsPerOrder --from-revision 1
background library "$limits_example" 8080
all_have_the_last_commit

for round in 2 3 4 5 6; do
  for n in 0 1 2; do
    ends "m$n" 0 TERM
    raise_limit
    # The two remaining members serve a write, wherever the stopped one is in the list.
    says 0 revision configsync put /probe "$round"
    assign $n "127.0.$round.$((n + 1))"
    start_member $n
    serves $n
  done
done
raise_limit
all_have_the_last_commit
ends exec 143 TERM

#!/usr/bin/env bash
# tier: slow
# needs: javac
# timed: a rejected live version must be tried again within 30 s
# The Java library passes JavaTests.java, and the example in its README runs against a relay with TLS.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

library=$project/Clients/java certs=$work/certs
export CLASSPATH=/usr/share/java/gson.jar:$work/classes
java=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC "-Djdk.net.hosts.file=$work/hosts")
# The test runner blocks signals, and children inherit that.
start_service() { # HOST
  : >"$work/service.log"
  CONFIGSYNC_RELAYS=https://$1:${ports[3]} CONFIGSYNC_CACERT=$certs/ca.pem CONFIGSYNC_PROGRAM=api \
    background service env --default-signal=TERM "${java[@]}" Service
}
has_no_consumers() { same "$({ configsync status -o json || (($? == 1)); } | jq '.consumers | length')" 0; }

printf '%s\n' '127.0.0.1 relays.test' '127.0.0.2 relays.test' '127.0.0.2 other.test' "127.0.0.1 $HOSTNAME" >"$work/hosts"
awk '/^```/ { inside = $0 == "```java"; next } inside' "$library/README.md" >"$work/Service.java"
mkdir "$work/classes"
javac -J-XX:TieredStopAtLevel=1 -Xlint:all -Werror -d "$work/classes" \
  "$work/Service.java" "$project/Tests/CLITests/Libraries/JavaTests.java" "$library"/src/main/java/configsync/*.java
says 0 '' env -C "$work" "${java[@]}" JavaTests

# The relay listens only on the name's second address, which its certificate does not list.
serve_plain
mkdir production
echo 'replicas: 3' >production/api.yaml
publish
configsync cert ca acme --dir "$certs" >/dev/null
configsync cert issue host --member --hosts relays.test --dir "$certs" >/dev/null
background relay "$program" relay --prefix /production/ --record-ttl 10m \
  --cert-file "$certs/host.pem" --key-file "$certs/host.key" \
  --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "https://127.0.0.2:${ports[3]}"
eventually curl -fsS --noproxy '*' --cacert "$certs/ca.pem" --resolve "relays.test:${ports[3]}:127.0.0.2" \
  "https://relays.test:${ports[3]}/config/v1/production/api/"
start_service relays.test
logs service '3 replicas'
test -s .config-cache/api
prints_nothing git status --porcelain

change production/api.yaml s/3/0/
eventually says 1 'replicas must be at least 1' rollout /production/api/ --at-least 1
ends service 143 TERM
eventually has_no_consumers

# It refuses a certificate for another name, and starts on its saved copy.
start_service other.test
logs service 'No subject alternative DNS name matching other.test'
logs service '3 replicas'
ends service 143 TERM

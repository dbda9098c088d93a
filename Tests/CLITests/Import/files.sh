#!/usr/bin/env bash
# tier: integration
# needs: none
# `import` reads Consul's export and folders of files, and writes no encrypted value.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

cd "$work" || exit
keys() { configsync build "$1" -o json | jq -c .keys; }
echo '[{"key":"app/","flags":0,"value":""},{"key":"app/db/password","flags":0,"value":"eA=="},
  {"key":"app/empty","value":null},{"key":"other","value":"MQ=="}]' >export.json
says 0 'may be secrets' configsync import --from export.json --prefix app/ consul
same "$(keys consul)" '{"/app/db/password":"x","/app/empty":""}'
# PowerShell saves the output of a command as UTF-16.
iconv -t UTF-16 export.json >windows.json
configsync import --from windows.json --prefix /app windows
same "$(keys windows)" "$(keys consul)"
jq -n '{"tls/a.pem": "-----BEGIN PRIVATE KEY-----\nTm90QVJlYWxLZXk=\n", db: "postgres://u:pw@db/x", web: "https://a:1/@b"}
  | to_entries | map(.value |= @base64)' >values.json
same "$(configsync import --from values.json values -o json | jq -c .suspected)" '["/db","/tls/a.pem"]'
test -e values/config/tls.yaml
says 2 'is not empty' configsync import --from export.json consul
says 1 'nothing to import' configsync import --from export.json --prefix /none/ never
says 2 missing.json configsync import --from missing.json never

mkdir -p old/web
printf 'PORT=80 # comment\r\nM="a\r\nb"\r\n' >old/web/.env
echo 'PORT=443' >old/web/.env.production
echo 'db.port=5432' >old/app.properties
echo notes >old/README
configsync import --from old --prefix /p/ files
same "$(keys files)" '{"/p/app/db/port":"5432","/p/web/M":"a\nb","/p/web/PORT":"80","/p/web/production/PORT":"443"}'
says 1 'not from' configsync import --from old/README never
touch old/.env.example old/.hidden.env
ln -s web old/link
same "$(configsync import --from old partly -o json | jq -c '[.keys, .leftOut[].name]')" '[4,".env.example",".hidden.env","link"]'
printf '%s\n' 'db=canary\u12' >>old/app.properties
# shellcheck disable=SC2016  # The dollar is part of the password.
echo 'PIN=a$canary' >old/.env
says 1 'starts a variable' configsync import --from old never
says 1 'config/app.properties:' configsync import --from old never
test ! -e never
says 1 '' grep canary commands.log

# Pipes, single files, and input without an end.
configsync import --from - --prefix /app piped <windows.json
same "$(keys piped)" "$(keys consul)"
configsync import --from <(echo A=1) --syntax env substituted
same "$(keys substituted)" '{"/A":"1"}'
says 1 'is empty' configsync import --from /dev/null never
says 1 'not from' configsync import --from /dev/zero never
says 1 'limit of 16 MiB' configsync import --from /dev/zero --syntax env never
says 2 'requires --from to be a directory' configsync import --from export.json --include a never

mkdir -p java/target/classes
printf 'cors=true\ncors.origins=a\nport=1\nport=2\n.level=INFO\nextras={}\n' >java/app.properties
cp java/app.properties java/target/classes
echo 'a: 1' >java/application.yml
mkfifo java/pipe.env
says 1 'target/: it contains dependencies' configsync import --from java --prefix /java spring
logs commands 'application.yml: it is not a .env or .properties file'
logs commands 'pipe.env: it is not a regular file'
logs commands 'app.properties:4: key.duplicate'
test ! -e never

serve
git -C spring add -A
git -C spring commit -qm Import
configsync apply --repo spring
same "$(configsync render --prefix /java/app/ --format properties | xargs)" \
  '.level=INFO cors=true cors.origins=a extras={} port=2'
configsync import --from "$CONFIGSYNC_ENDPOINTS" --prefix /java/app --source again again
same "$(keys again)" "$(keys spring)"
configsync put /private/pin canary
configsync put /a 1
says 1 '/private/pin: it is encrypted' configsync import --from "$CONFIGSYNC_ENDPOINTS" member
same "$(keys member)" "$(keys spring | jq -c '{"/a": "1"} + .')"

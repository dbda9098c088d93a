#!/usr/bin/env bash
# tier: integration
# needs: none
# `render` checks a text before it replaces the file, and tells the store when it has rejected one.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
printf 'size: 1\nunused: 1\n' >app.yaml
publish
mkdir "$work/out"
file=$work/out/app.conf
printf '\xef\xbb\xbfsize {{size}}\n' >"$work/template"
check='if grep 13 "$CONFIGSYNC_FILE"; then exit 4; fi'
background render "$program" render --prefix /app/ --template "$work/template" --out "$file" --mode 0640 \
  --instance web-1 --check "$check" --command "cat $file >>$work/reloads && ! grep -q 7 $file"
rollout /app/
same "$(stat -c %a "$file")" 640
exec 5<"$file"
change app.yaml 's/size: 1/size: 2/'
says 0 '1 of 1 consumer' rollout /
same "$(cat <&5), $(cat "$file")" 'size 1, size 2'
change app.yaml 's/unused: 1/unused: 2/'
rollout /app/

change app.yaml 's/size: 2/size: 13/'
says 1 'the check failed with exit code 4: size 13' rollout /app/
says 1 "web-1 rejected $(git rev-parse --short=9 HEAD)" configsync status
holds "$file" 'size 2'
change app.yaml '/size/d'
says 1 "the template prints 'size'" rollout /app/
echo 'size: 7' >>app.yaml
publish
says 1 'the command failed with exit code' rollout /app/
change app.yaml 's/size: 7/size: 2/'
rollout /app/
same "$(xargs <"$work/reloads")" 'size 1 size 2 size 7 size 2'
same "$(configsync status -o json | jq -c '.consumers | map([.instance, .prefix, .reason])')" '[["web-1","/app/",null]]'

# A secret that comes while the command runs is known as one.
seal app.yaml size sentinel-13
publish
says 1 'may contain a secret' rollout /app/
# The file may still have a secret that the keys no longer have.
sed -i 's/size:.*/size: 13/' app.yaml
git commit -qam Declassify --trailer 'Configsync-Allow-Plaintext: true'
apply --repo . >/dev/null
says 1 'may contain a secret' rollout /app/
ends render 0 TERM
same "$(ls -A "$work/out")" app.conf
says 1 '' grep -r sentinel "$work"/*.log "$work/data"

once() { configsync render --once --prefix /app/ --format json "$@"; }
ln -s "$file" "$work/link"
once --out "$work/link"
same "$(stat -c %a "$file") $(jq .unused "$file")" '640 2'
owner=$(id -u):$(id -g)
[ "$owner" != 0:0 ] || owner=1:2
once --out "$work/new" --owner "$owner"
same "$(stat -c '%a %u:%g' "$work/new")" "600 $owner"
says 1 'timed out after' once --out "$work/never" --check 'sleep 600' --command-timeout 50ms --instance cron
test ! -e "$work/never"
says 0 '"instance":"cron"' configsync get --prefix /.configsync/consumers/
background cron "$program" render --prefix /app/ --out "$work/cron.json" --instance cron
eventually rollout /app/
says 1 'printed more than' once --out "$work/never" --check 'head -c 20M /dev/zero; sleep 600' --command-timeout 1h
says 2 'would replace the template' configsync render --prefix /app/ --template "$file" --out "$work/link"
says 2 'No such file' once --out "$work/none/file"
says 2 'not a regular file' once --out "$work/out"
says 2 'is not a user' once --out "$file" --owner no-such-user

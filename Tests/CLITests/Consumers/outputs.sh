#!/usr/bin/env bash
# tier: integration
# needs: none
# `render` writes single keys, directories and several outputs, repairs them, and reloads on SIGHUP.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_plain
echo 'files: [{match: "files/*", encode: raw}, {match: doc.yaml, encode: document}]' >>configsync.yaml
mkdir files "$work/out"
out=$work/out
printf '\xff\x00\r\n' >files/blob
printf '{"b":1,  "a":2}' >files/x.json
: >files/empty
echo 'version: "1.10"' >doc.yaml
printf 'size: 1\nregion: eu\n' >base.yaml
echo 'size: 2' >app.yaml
publish

for name in blob x.json empty; do
  configsync render --once --prefix "/files/$name" --out "$out/$name"
  cmp "files/$name" "$out/$name"
done
configsync render --prefix /files/blob | cmp files/blob
configsync render --once --prefix /doc --out "$out/doc.yaml"
holds "$out/doc.yaml" 'version: "1.10"'
same "$(configsync render --prefix /base/ --prefix /app/ --format json | jq -c .)" '{"region":"eu","size":2}'
says 0 '--format takes one value' configsync render --prefix /doc --format json --format yaml
says 2 'give its name as --prefix' configsync render --key /doc

reload="echo >>$work/reloads"
reloads() { same "$(wc -l <"$work/reloads")" "$1"; }
configsync render --once --prefix /doc --out "$out/doc.yaml" --command "$reload"
configsync render --once --prefix /doc --out "$out/doc.yaml" --command "$reload" --initial-reload if-changed
reloads 1

echo 'size {{size}}' >"$work/template"
cat >"$work/render.yaml" <<EOF
apiVersion: configsync/v1
outputs:
  - {file: out/app.conf, prefix: [/base/, /app/], template: template, mode: "0640"}
  - {directory: out/files, prefix: /files/, name: files}
check: '! grep -r 13 "\$CONFIGSYNC_FILE" "\$CONFIGSYNC_FILE_FILES"'
command: $reload
EOF
background render "$program" render --config "$work/render.yaml" --repair-interval 100ms
rollout /app/
holds "$out/app.conf" 'size 2'
diff -r -x '..*' files "$out/files"
reloads 2

git rm -q files/blob
change app.yaml 's/2/13/'
says 1 'the check failed with exit code 1' rollout /files/
cmp "$out/blob" "$out/files/blob"
# The rejection of /files/ was about both prefixes, so it says nothing about a fix under /app/.
kill -STOP "${pids[render]}"
change app.yaml 's/13/3/'
says 2 'timed out' configsync wait --consumers / --timeout 1s
kill -CONT "${pids[render]}"
rollout /
diff -r -x '..*' files "$out/files"
reloads 3
versions() { same "$(find "$out/files" -name '..configsync-*' | wc -l)" 1; }
eventually versions

rm "$out/app.conf"
eventually holds "$out/app.conf" 'size 3'
eventually reloads 4
# A file that can't be restored is not in use.
kill -STOP "${pids[render]}"
rm "$out/app.conf"
mkdir "$out/app.conf"
kill -CONT "${pids[render]}"
eventually says 1 'not a regular file' rollout /app/
rmdir "$out/app.conf"
eventually rollout /app/
same "$(stat -c %a "$out/app.conf")" 640

echo '{{#size}}' >"$work/template"
kill -HUP "${pids[render]}"
logs render 'keeping the previous settings'
echo 'size={{size}}' >"$work/template"
kill -HUP "${pids[render]}"
eventually holds "$out/app.conf" 'size=3'
sed -i '/^outputs:/a\  - {file: out/new.json, key: /doc}' "$work/render.yaml"
kill -HUP "${pids[render]}"
eventually jq -e '.version == "1.10"' "$out/new.json"
change app.yaml 's/3/4/'
eventually holds "$out/app.conf" 'size=4'
says 2 'is locked by another process' configsync render --once --prefix /app/ --out-dir "$out/files"
rollout /
ends render 0 TERM

# A reload that a crash has cut off is made up for.
cron() { configsync render --once --no-record --prefix /app/ --out "$out/cron.json" --initial-reload if-changed "$@"; }
says 137 '' cron --command 'kill -KILL $PPID'
: >"$work/reloads"
cron --command "$reload"
cron --command "$reload"
reloads 1
prints_nothing find "$out" -name '.configsync-*'

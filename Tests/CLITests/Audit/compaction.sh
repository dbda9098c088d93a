#!/usr/bin/env bash
# tier: quick
# needs: none
# Commands and the console still trace every change after a compaction, and only for users who may see it.
# shellcheck source=Tests/CLITests/Audit/audit.sh
source "${0%/*}/audit.sh"
write_sources 'allowUnencrypted: false'
serve_plain --encryption-config "$work/encryption.yaml" --listen-console "$CONSOLE" --console-sources "$work/sources.yaml"
make_history --drift correct
check_before_compaction
says 1 'has never existed' elsewhere history /api/unknown
manual=$(configsync put /manual 1 | grep -o '[0-9]*$')
configsync put /manual 2
compact_all
check_after_compaction
check_console
says 2 'its changes are unknown' elsewhere show "$manual"
says 0 '~ /manual: (compacted) → 2' elsewhere show $((manual + 1))

# A commit with more keys than its record has places for. Git has a value that the store encrypts.
seq -f 'a-long-name-for-one-of-many-keys-%g: 1' 1000 3999 >many.yaml && echo 'pin: canary-1' >private.yaml
publish_as Eve Many
many=$(git rev-parse HEAD)
git rm -q many.yaml && echo 'pin: canary-2' >private.yaml && publish_as Fay Fewer
compact_all
prints '[.isComplete, (.keys | length), .keys[-1].value]' '[true,3001,"(sealed)"]' configsync show "$many"
prints '[.[].change.author]' '["Fay","Eve"]' elsewhere history /many/a-long-name-for-one-of-many-keys-3999
prints '[.[].value]' '["(sealed)","(sealed)"]' configsync history /private/pin
says 1 '' grep canary "$work/commands.log"

# The guest may read the records, and only some of the keys that they name.
add_users /web/
etcdctl role grant-permission guest read /.configsync/sources/ --prefix
as_guest() { CONFIGSYNC_USER=guest:guestpw elsewhere "$@"; }
prints '[.[].subject]' '["Third","First"]' as_guest log /web/
for command in 'log /api/' 'history /api/legacy'; do
  read -ra words <<<"$command"
  says 1 'no permission' as_guest "${words[@]}"
done
prints '[.change.subject, .keys, .isComplete]' '["Second",[],false]' as_guest show "$second"
post session '{"name": "guest", "password": "guestpw"}'
answers 'changes?from=1&to=2' '[.rows[] | [.key, .new]]' '[["/web/port",{"compacted":true}]]'
answers 'commits?path=legacy' '.commits' '[]'
answers 'key?key=/api/legacy' '.history' '[]'

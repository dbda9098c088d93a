#!/usr/bin/env bash
# tier: integration
# needs: none
# Who changed a value, why and when, in the CLI and the console.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/../Console/console.sh"
listed() { configsync log -o json "$@" | jq -c 'map(.author // .kind)'; }
is_after() { [[ $(date -u +%FT%TZ) > $1 ]]; }

serve_plain --listen-console "$CONSOLE"
echo 'port: 80' >api.yaml
publish
before=$(configsync log -o json | jq -r '.[0].appliedAt')
eventually is_after "$before"
git switch -qc topic
echo 'port: 81' >api.yaml
git commit -qa --author '=Bo <bo@example.com>' -m 'Move the port' -m 'Ticket OPS-7'
git switch -q main
git merge -q --no-ff -m 'Merge pull request #4 from topic' topic
apply >/dev/null
configsync put /api/port 9
apply >/dev/null
after=$(configsync log -o json | jq -r '.[0].appliedAt')

same "$(configsync blame -o json | jq -c '.[0].change | [.kind, .author, .mergedBy, .pullRequest, .body]')" \
  '["correction","=Bo","Ada","#4","Ticket OPS-7"]'
for command in blame log 'history /api/port' 'show HEAD' 'show topic'; do
  # shellcheck disable=SC2086 # The command has arguments.
  says 0 'Ticket OPS-7' configsync $command
done
same "$(configsync history /api/port -o json | jq -r '.[1].change.written.notBefore')" "$after"
same "$(listed --author BO@)" '["=Bo"]'
same "$(listed --until "$before")" '["Ada"]'
same "$(listed /api/ --since "$after" --all)" '["correction","manual","=Bo"]'
same "$(listed --until 2001-01-01)" '[]'
says 2 'is not a revision' configsync log --since Tuesday

has /api/port 80 --at "$before"
has /api/port 80 --at HEAD^
says 0 81 configsync watch /api/port --from-revision "$after" --count 1
says 0 80 configsync build --rev "$before"
says 1 '80 → 81' configsync diff "$before..HEAD"
says 0 '81 → 80' configsync rollback --to "$before"

eventually answers 'key?key=/api/port' '.history[0].commit | [.author, .cause]' '["=Bo","drift correction"]'
answers "commits?until=$before" '[.commits[].author]' '["Ada"]'
answers "commits?since=$after&author=Ada" '[.commits[].pullRequest]' '["#4"]'
says 0 "\"'=Bo\",\"bo@example.com\",\"Ada\",\"#4\"" curl -fsS "$CONSOLE/console/v1/commits.csv?since=$after"

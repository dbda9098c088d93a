#!/usr/bin/env bash
# tier: slow
# needs: chromium python:browser
# Diffs, prefixes and "Sync now", with a reconciler in another process that would poll only once an hour.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/console.sh"
mkdir staging production
printf 'replicas: 1\nregion: eu\ndebug: true\nurl: https://db.staging.example/shop\n' >staging/api.yaml
printf 'replicas: 6\nregion: eu\npager: ops\nurl: https://db.production.example/shop\n' >production/api.yaml
for name in staging production; do seal "$name/api.yaml" token canary-secret; done
{ echo members: && seq -f '- user%g' 1000 2200; } >org.yaml
GIT_AUTHOR_DATE=2020-02-01T12:00:00Z commit
serve_plain --encryption-config "$work/encryption.yaml" --listen-console "$CONSOLE" --bcrypt-cost 4
apply
says 2 'no reconciler responded' configsync sync --timeout 200ms
# A reconciler reads a local repository at every turn, but fetches a remote one only at a poll or a sync.
background git "$(git --exec-path)/git-daemon" --export-all --listen=127.0.0.1 --port="${ports[2]}" "$PWD"
url=git://127.0.0.1:${ports[2]}$PWD
eventually git ls-remote "$url"
background run "$program" run --repo "$url" --rev main --interval 1h --secret-key "$key" --user root:rootpw
eventually answers 'source?name=acme' .sync.outcome synced

sed -i 's/^- user1400$/&\n- someone-new/' org.yaml
git commit -qam 'Add someone'
browse sources
added=$'\n    @@ [401] @@\n        "user1399"\n        "user1400"\n    +   "someone-new"\n        "user1401"'
says 1 "$added" configsync diff HEAD~..HEAD
says 1 "$added" configsync plan --base HEAD~
says 1 $'```diff\n# /org/members\n@@ [401] @@' configsync plan --base HEAD~ -o markdown
says 0 '+   "someone-new"' configsync history /org/members
same "$(configsync show "$(git rev-parse HEAD)" | grep -c user)" 4
same "$(configsync show "$(git rev-parse HEAD)" -o json | jq -c '.keys[0].diff | [.added, .removed]')" '[1,0]'

# A value can't end the code block of a pull request comment.
printf 'text: |\n  ```\n  a\n' >notes.yaml && commit
printf 'text: |\n  ```\n  b\n' >notes.yaml && commit
says 1 $'````diff\n# /notes/text' configsync diff HEAD~..HEAD -o markdown
says 0 'Applied 2 commits' configsync sync
says 0 'Already in sync' configsync sync
echo 'a: [' >broken.yaml && commit
says 1 'was refused' configsync sync
git rm -q broken.yaml && commit
configsync suspend --source acme --reason moving
says 1 'the source is suspended' configsync sync
configsync resume --source acme --reason moved

for name in a b; do seq -f "k%g: $name" 100 349 >"$name.yaml"; done
commit && configsync sync
first=$(ask 'prefixes?left=/a&right=/b')
second=$(ask "prefixes?left=/a&right=/b&after=$(jq -r '.next | @uri' <<<"$first")")
same "$(jq -r '.rows[].key' <<<"$first$second")" "$(seq -f k%g 100 349)"
same "$(jq .next <<<"$second")" null
answers 'prefixes?left=/.configsync/sources&right=/none' .rows '[]'
mv .git "$work/away"
says 1 'Sync failed' configsync sync
mv "$work/away" .git

add_users /staging/
says 22 'Cross-origin' ask sync -d '{"source": "acme"}'
says 22 'Sign in first' post sync '{"source": "acme"}'
post session '{"name": "guest", "password": "guestpw"}'
answers 'prefixes?left=/staging&right=/production' '[.rows, .same, .unreadable]' '[[],0,5]'
says 22 'Source acme was not found' post sync '{"source": "acme"}'
etcdctl role grant-permission guest read /.configsync/sources/ --prefix
says 22 'Permission denied' post sync '{"source": "acme"}'
says 1 'needs write permission' configsync sync --user guest:guestpw
configsync auth init --source acme --admin root --operator guest
post sync '{"source": "acme"}'
eventually answers 'source?name=acme' '[.sync.by, .sync.outcome]' '["guest","synced"]'

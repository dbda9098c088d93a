#!/usr/bin/env bash
# tier: integration
# needs: none
# The endpoints: events that resume, pages, edits of each format, other forges, refusals, and compaction.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/console.sh"
echo '{"name": "a"}' >j.json && echo 'name = "a"' >t.toml && printf 'name: a # stays\r\nn: 1\r\n' >y.yaml
seq -f "k%g: $(printf '%0900d' 0)x" 100 349 >flat.yaml
seal s.yaml token canary-secret
echo 'pin: canary-prefix' >private.yaml
commit
echo canary-token >"$work/token"
background forge python3 "$here/../Install/pull_requests.py" "${ports[6]}" "$work/forge.json" "$work/tmp"
start() { # FORGE
  cat >"$work/sources.yaml" <<END
apiVersion: configsync/v1
sources: [{name: acme, url: "$PWD", interval: 200ms, secrets: {keyFiles: ["$key"]}}]
pullRequests:
  - {source: acme, forge: $1, api: "http://127.0.0.1:${ports[6]}", repository: acme/config, tokenFile: "$work/token"}
END
  serve_plain --encryption-config "$work/encryption.yaml" --source-config "$work/sources.yaml" --listen-console "$CONSOLE"
  eventually answers status .keys 256
}
edit() { post pull-requests "$(ask "changes?to=edit:$1&value=$2" | jq '{source: "acme", proposal}')"; }

start gitlab
eventually curl -f "http://127.0.0.1:${ports[6]}"
for file in j t y; do answers "changes?to=edit:/$file/name&value=x%22%3A+%23y" '[.rows[].new]' '["x\": #y"]'; done
says 22 'keeps its type' ask 'changes?to=edit:/y/n&value=many'
for name in s/token private/pin; do says 22 secret ask "changes?to=edit:/$name&value=x"; done
for name in private/pin private/pin/field private; do says 22 secret ask "changes?to=edit:/y/name&copy=/$name"; done
says 22 references ask 'changes?to=edit:/y/name&value=%24%7B/private/pin%7D'
answers 'origins?key=/private' .origins '[]'
git worktree add -q ../more && echo 'new: canary' >>../more/private.yaml && git -C ../more commit -qam More
answers 'changes?to=branch:acme:more' '[.rows[].new]' '[{"sealed":true}]'
for _ in 1 2; do says 0 pull/1 edit /y/name true; done
same "$(git show "$(jq -r '.pulls[0].source_branch' "$work/forge.json"):y.yaml")" $'name: "true" # stays\r\nn: 1\r'
ends server 0 TERM
start github
says 0 pull/2 edit /y/n 5
same "$(jq -c '.pulls[1] | [.base, (.body | test("Any merge method"))]' "$work/forge.json")" '["main",true]'

for list in 'keys?under=/flat/' 'changes?from=1&to=live&under=/flat/'; do
  after='' && : >"$work/rows"
  while [ "$after" != null ]; do
    ask "$list&after=$after" >"$work/page"
    test "$(wc -c <"$work/page")" -lt 100000
    jq -r '.rows[] | .key // .path' "$work/page" >>"$work/rows"
    after=$(jq -r '.next | @uri' "$work/page")
  done
  holds "$work/rows" "$(seq -f /flat/k%g 100 349)"
done
for bad in 'keys?at=-1' 'keys?at=99999' 'changes?to=live&after=-1' 'search?q=%ff' commits/zz; do says 22 'error: 40' ask "$bad"; done

first=$(revision_of /y/n)
for n in 2 3; do echo "n: $n" >y.yaml && git commit -qam "Value $n" && eventually has /y/n $n; done
background events curl -sN -H "Last-Event-ID: $first" "$CONSOLE/console/v1/events"
logs events 'event: status'
same "$(sed -n 's/^data: //p' "$work/events.log" | jq -r '.subject // empty' | paste -sd,)" 'Value 2,Value 3'
answers 'commits?path=y/name' '[.commits[].subject]' '["Value 2","Change"]'
answers "changes?to=revert:$(git rev-parse HEAD~)" '[.again, .proposal, (.problem | test("y.yaml"))]' '[1,null,true]'

printf 'a: [\ntoken: !sealed canary-plain\n' >s.yaml && echo 'token: !vault canary' >v.yaml && commit
eventually answers status '.attention[0].commit.findings[0].file' s.yaml
configsync get --prefix /.configsync/ >"$work/records"
says 1 '' grep canary "$work/records"
answers 'search?q=canary' .total 0
configsync suspend --source acme --reason moving && commit
eventually answers commits '.commits[0].result' waiting

configsync compact "$(revision_of /y/n)"
says 22 'has been compacted' ask "keys?at=$first"
answers commits .totals.applied 3
ends server 0 TERM

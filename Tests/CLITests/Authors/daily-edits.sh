#!/usr/bin/env bash
# tier: integration
# needs: none
# `set`, `unset` and `secret seal` share their flags and delivery, and `log --patch` shows what they changed.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
mkdir base staging production qa
echo 'layers: {staging: [base], production: [base], qa: [base]}' >>configsync.yaml
printf 'timeout: 5\nmode: fast\n' >base/api.yaml
printf 'timeout: 9\nlegacy: true\n' >production/api.yaml
echo 'timeout: 1' | tee staging/api.yaml >qa/api.yaml
echo 'hosts: [a]' >staging/web.yaml
seal production/api.yaml password canary-old
commit

# One table for the three commands: a commit's flags need a commit, a typo adds nothing, and a dry run writes nothing.
edit() { # COMMAND KEY FLAG...
  case $1 in
    set) configsync set "$2" 7 "${@:3}" ;;
    unset) configsync unset "$2" "${@:3}" ;;
    seal) configsync secret seal "$2" "${@:3}" <<<canary-new ;;
  esac
}
for command in set unset seal; do
  says 2 'add --push' edit $command production/api/timeout -m Title
  says 1 "Did you mean '/production/api/timeout'" edit $command production/api/timout
  says 0 'dry run' edit $command production/api/timeout --dry-run
  same "$(edit $command production/api/timeout --dry-run -o json | jq -c .files)" '["production/api.yaml"]'
done
for command in set seal; do says 1 'is a single value' edit $command staging/api/mode/x --new; done
for command in set seal; do says 1 'not among the namespaces' edit $command stagin/api/mode --new; done
says 2 'is a file' edit seal production/api.yaml --new
says 1 'pass --delete' configsync unset production/api/legacy
says 2 'standard input' configsync secret seal production/api/password canary-new
says 2 'standard input' configsync secret seal production/api/password=canary-new
prints_nothing git status --porcelain

configsync unset staging/api/timeout
holds staging/api.yaml '{}'
says 0 'Commit it to publish' configsync unset qa/api/timeout
git checkout -q .

git init -q --bare -b main "$work/origin.git"
git remote add origin "$work/origin.git" && git push -qu origin main
serve
background run "$program" run --repo "$work/origin.git" --interval 200ms --secret-key "$key"
eventually has /production/api/timeout 9
title() { git -C "$work/origin.git" log -1 --format=%s; }

says 0 'live: applied' configsync unset production/api/timeout production/api/legacy --delete --push --wait
has /production/api/timeout 5
says 1 'no key' configsync get /production/api/legacy
same "$(title)" 'Unset /production/api/timeout, /production/api/legacy'

says 0 'live: applied' configsync unset qa/api/timeout --allow-prune --push --wait -m 'Simplify QA'
same "$(title)" 'Simplify QA [allow-prune]'

says 0 'live: applied' configsync set staging/api/ttl 60 --new --shared --push --wait -m 'Add a TTL' --reason Caching
has /production/api/ttl 60
says 0 applied configsync secret seal production/api/password --push --wait <<<canary-new
has /production/api/password canary-new

# A list replaces only the one that its author has seen.
git clone -q "$work/origin.git" "$work/colleague"
says 0 'live: applied' configsync set staging/web/hosts '[a, b]' --push --wait --repo "$work/colleague"
says 1 "Run 'git pull'" configsync set staging/web/hosts '[a, c]' --push
git pull -q
says 1 'in quotes' configsync set staging/web/hosts '[a, b, 1.10]' --push
says 0 'live: applied' configsync set staging/web/hosts '[a, b, c]' --push --wait

says 0 '~ /production/api/timeout: 9 → 5' configsync log --patch
says 0 'Reason: Caching' configsync log --patch /production/
same "$(configsync log --patch /qa/ -n 2 -o json | jq -c '[.[].keys[] | [.key, .previous, .value]]')" \
  '[["/qa/api/ttl",null,"60"],["/qa/api/timeout","1","5"]]'
same "$(configsync log --patch -n 1 -o json | jq -c '.[0].keys')" "$(configsync show -o json | jq -c .keys)"
says 1 '' grep canary- "$work/commands.log"

# Only a person at a terminal is asked, and only about a source's keys.
typing() { env -u CI script -qec "$(printf '%q ' "$program" "${@:2}")" /dev/null <<<"$1"; } # ANSWER ARGUMENT...
says 1 'configsync unset KEY' typing n del /production/api/mode
says 1 'configsync unset KEY' typing n del --prefix /production/
says 1 'configsync set KEY VALUE' typing n put /production/api/mode slow
says 1 'leading slash' typing n put production/api/mode slow
says 1 'leading slash' typing n del production/api/mode
has /production/api/mode fast
says 0 revision typing n put scratch 1
says 0 revision typing y put /production/api/mode slow
says 0 '1 deleted' configsync del /qa/api/mode

#!/usr/bin/env bash
# tier: slow
# needs: former-release
# The previous release and this one take turns as the reconciler, and each reads the records of both.
#
# FORMER names the binary of the previous release.
# shellcheck source=Tests/CLITests/Audit/audit.sh
source "${0%/*}/audit.sh"
former() { "${FORMER:?is the binary of the previous release}" "$@"; }
serve_plain
configsync put /app/manual 1

# Each commit adds a key and changes a counter. Commits 5 and 6 also delete a key that the other release wrote.
for number in $(seq 24); do
  echo "k$number: 1" >>app.yaml && echo "n: $number" >counter.yaml
  if ((number == 5 || number == 6)); then sed -i "/^k$((number - 3)):/d" app.yaml; fi
  git add -A && git commit -qm "$number"
  if ((number % 4 == 1 || number > 22)); then former apply --repo .; else configsync apply --repo .; fi
done
for release in former configsync; do
  prints '.changes' '[]' "$release" plan --repo .
  prints 'length' 24 "$release" log
  prints '[.[].subject][-2:]' '["5","2"]' "$release" log /app/k2
  prints '[.[].change.subject]' '["6","3"]' "$release" history /app/k3
  prints '[.keys[].kind] | sort' '["delete","put","put"]' "$release" show "$(git rev-parse HEAD~18)"
  prints '.[0].change.subject' '"24"' "$release" blame /counter/
  says 0 'has revision' "$release" wait "$(git rev-parse HEAD~23)"
  says 0 acme "$release" status
done

# After a compaction, only the records tell of deleted keys. Release 50f4c3f does not record them, and the commands say so.
compact_all
prints '[.[].change.subject]' '["6","3"]' elsewhere history /app/k3
fifth=$(git rev-parse HEAD~19)
has_deletions=$(configsync get "/.configsync/sources/acme/commits/$fifth" | jq '.changes.keys != null')
if [ "$has_deletions" = true ]; then
  prints '[.[].change.subject]' '["5","2"]' elsewhere history /app/k2
  prints '[.[].subject][-2:]' '["5","2"]' elsewhere log /app/k2
  prints '[.isComplete, ([.keys[].kind] | sort)]' '[true,["delete","put","put"]]' elsewhere show "$fifth"
else
  says 0 'may have changed' elsewhere history /app/k2
  says 0 'may have changed' elsewhere log /app/k2
  says 0 'not all of its keys were recorded' elsewhere show "$fifth"
fi

# A new reconciler owns the keys of both releases, and no others.
git rm -q app.yaml && publish
prints '.keys | keys' '["/app/manual"]' configsync get --prefix /app/

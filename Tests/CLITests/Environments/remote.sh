#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: `rollback` gives the cluster 5 s to name its sources
# Sources that differ only in `only` follow one remote URL, in one reconciler and in two. A freeze of one fails no rollback of another.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

mkdir base staging production qa
printf 'apiVersion: configsync/v1\nlayers: {staging: [base], production: [base], qa: [base]}\n' >configsync.yaml
echo 'pool: 1' >base/api.yaml
for name in staging production qa; do echo "name: $name" >$name/api.yaml; done
commit
git clone -q --bare . "$work/origin.git"
git remote add origin "$work/origin.git" && git push -qu origin HEAD
url=git://127.0.0.1:${ports[2]}/origin.git
background git "$(git --exec-path)/git-daemon" --export-all --base-path="$work" --listen=127.0.0.1 --port="${ports[2]}"
eventually git ls-remote "$url"
serve_plain

cat >"$work/run.yaml" <<END
apiVersion: configsync/v1
sources:
  - {name: production, url: "$url", interval: 1s, only: [/production/]}
  - {name: staging, url: "$url", interval: 1s, only: [/staging/], access: ignore}
END
background run "$program" run --config "$work/run.yaml" --mirror-dir "$work/mirrors"
background qa "$program" run --repo "$url" --source qa --only /qa/ --access ignore --interval 1s --mirror-dir "$work/mirrors"
for name in staging production qa; do eventually has /$name/api/pool 1; done

echo "freeze: [{cron: '0 $(date -u -d '-1 hour' +%-H) * * *', duration: 5h, under: [/production/]}]" >>configsync.yaml
commit && git push -q
eventually says 0 '' configsync wait HEAD
echo 'pool: 2' >base/api.yaml
commit && git push -q
eventually has /staging/api/pool 2
eventually says 1 "'configsync apply --source production --only /production/ --during-freeze REASON'" configsync status
says 0 '' configsync rollback HEAD --source staging --push --wait --yes
for name in staging production qa; do has /$name/api/pool 1; done

#!/usr/bin/env bash
# The pipelines of `init` download the program, keep one comment current, and fail for an invalid commit.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
here=$project/Tests/CLITests/Install
python=$(python_of kubernetes)
[ -x "$python" ] || python=python3
api=http://127.0.0.1:${ports[2]}
background forge python3 "$here/pull_requests.py" "${ports[2]}" "$work/forge.json" "${program%/*}"
eventually curl -fI "$api"
CONFIGSYNC_SHA256=$(sha256sum "$program" | cut -d' ' -f1)
export CONFIGSYNC_SHA256 CONFIGSYNC_URL=$api/${program##*/} CONFIGSYNC_FORGE_TOKEN=canary-token

github() {
  GITHUB_API_URL=$api GITHUB_REPOSITORY=acme/config GITHUB_REF=refs/pull/7/merge RUNNER_TEMP=$work/tmp \
    GITHUB_PATH=$work/path GITHUB_STEP_SUMMARY=$work/summary "$python" "$here/pipeline.py" github
}
gitlab() {
  CI_API_V4_URL=$api CI_MERGE_REQUEST_PROJECT_PATH=acme/config CI_MERGE_REQUEST_IID=7 CI_PROJECT_DIR=$PWD \
    CI_MERGE_REQUEST_DIFF_BASE_SHA=$base "$python" "$here/pipeline.py" gitlab
}
propose() { git reset -q --hard "$base" && echo "$1" >config/staging/api.yaml && git commit -qam Change; }
comment_has() { says 0 "$1" jq -er '.comments | select(length == 1)[0].body' "$work/forge.json"; }

configsync init ../starter >/dev/null
cd ../starter
commit
base=$(git rev-parse HEAD)
for forge in github gitlab; do
  propose 'replicas: 2'
  says 0 'the comment on acme/config #7' $forge
  comment_has /staging/api/replicas
  CONFIGSYNC_FORGE_TOKEN=read-only says 0 'answers 403' $forge
  CONFIGSYNC_SHA256=$(printf '%064d' 0) says 1 FAILED $forge
  CONFIGSYNC_URL='' says 1 'set it to the address' $forge
  propose 'replicsa: 2'
  says 1 'updated the comment' $forge
  comment_has replicsa
done
says 0 replicsa jq '.runs[0].results' ../uploaded.sarif
says 0 replicsa jq . findings.json

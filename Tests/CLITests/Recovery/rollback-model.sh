#!/usr/bin/env bash
# tier: slow
# needs: none
# Runs rollback_model.py against a member, and a reconciler of two sources in one repository.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

git rm -qrf --cached --ignore-unmatch . && rm -f configsync.yaml .configsync.pub
echo $'apiVersion: configsync/v1\nsources:' >"$work/run.yaml"
for name in shop billing; do
  mkdir $name
  printf 'apiVersion: configsync/v1\nname: %s\nprefix: /%s/\nrollbacks: always\n' $name $name >$name/configsync.yaml
  for file in a b c; do echo 'value: 0' >$name/$file.yaml; done
  echo "  - {name: $name, url: 'file://$work/remote', path: $name, interval: 1s}" >>"$work/run.yaml"
done
commit
git clone -q --bare . "$work/remote"
serve_plain
background run "$program" run --config "$work/run.yaml" --mirror-dir "$work/mirrors"
eventually has /shop/a/value 0
eventually has /billing/a/value 0
python3 -B "$project/Tests/CLITests/Recovery/rollback_model.py" "$program" "$work" "${MODEL_FIRST:-1}" "${MODEL_STEPS:-12}"

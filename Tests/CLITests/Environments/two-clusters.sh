#!/usr/bin/env bash
# tier: slow
# needs: gitea namespaces
# Two clusters from `bootstrap`, each with its own CA, permissions and sealing key, follow one repository at a real Gitea.
if [ -z "${IS_ISOLATED:-}" ]; then
  # The hosts use fixed ports. Gitea refuses to run as root, so the namespace must have another user.
  isolate=(unshare --net)
  [ "$(id -u)" = 0 ] || isolate+=(--map-current-user --keep-caps)
  IS_ISOLATED=1 exec "${isolate[@]}" bash "$0" "$@"
fi
ip link set lo up
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/gitea.sh
source "${0%/*}/../gitea.sh"
unset CONFIGSYNC_ENDPOINTS
declare -A addresses=([staging]=127.0.0.2 [production]=127.0.0.3)

on() { CONFIGSYNC_CONTEXT=$1 "${@:2}"; } # CLUSTER COMMAND...
push() { commit && git push -q origin main; }
prefix_of() { sed "s/{env}/$1/; s/{team}/${2:-api}/" <<<"/$layout/"; } # ENVIRONMENT [TEAM]
has_replicas() { on "$1" has "$(prefix_of "$1")replicas" "$2"; }
canary_has() { same "$(jq .replicas "$site/canary.json")" "$1"; }
opened() { configsync secret open "api/$1.yaml" password --secret-key "$site/$2/common/sealing.key"; } # ENVIRONMENT CLUSTER

# Runs the member and the reconciler as their units do, with a directory in place of /etc/configsync.
start_host() { # CLUSTER
  local etc=$site/$1-etc member run
  mkdir "$etc"
  cp "$site/$1"/{ca.pem,ca.crl,common/*,"hosts/${addresses[$1]}"/*} "$etc"
  sed -i "s,/etc/configsync,$etc,g" "$etc"/*.{env,yaml}
  mapfile -t member < <(grep ^CONFIGSYNC_ "$etc/member.env")
  mapfile -t run < <(grep ^CONFIGSYNC_ "$etc/run.env")
  background "$1" env -C "$etc" "${member[@]}" "$program" server --data-dir "$etc/data"
  background "$1-run" env -C "$etc" "${run[@]}" "HOME=$etc" "$program" run --config "$etc/run.yaml"
}

create_repository() { # NAME
  git init -q -b main "$site/clone"
  cd "$site/clone"
  gitea_repository "$1"
  cat >configsync.yaml <<END
apiVersion: configsync/v1
name: acme
compose:
  - {key: "$layout", files: ["{team}/defaults.yaml", "{team}/{env}.yaml"]}
files:
  - {match: "*/staging.yaml", sealTo: staging.pub}
  - {match: "*/production.yaml", sealTo: production.pub}
END
  mkdir api web
  echo 'replicas: 1' | tee api/defaults.yaml >web/defaults.yaml
  echo 'debug: true' | tee api/staging.yaml >web/staging.yaml
  echo 'debug: false' | tee api/production.yaml >web/production.yaml
}

create_clusters() { # REPOSITORY
  local name only
  for name in staging production; do
    only=$(prefix_of $name '*')
    says 0 "wrote $name.pub: commit it" configsync bootstrap --dir "$site/$name" --hosts "${addresses[$name]}" \
      --repo "$gitea/ada/$1.git" --git-user bot --git-password-file "$work/token" --git-cacert "$gitea_ca" \
      --source $name --only "${only%\*/}" --seal-to $name.pub
    echo '    interval: 1s' >>"$site/$name/common/run.yaml"
    seal api/$name.yaml password "$name-secret"
  done
  test ! -e .configsync.pub
  push
  for name in staging production; do
    start_host $name
    says 0 "the source '$name' is live" configsync bootstrap finish --dir "$site/$name" --timeout "${PATIENCE:-240}"
  done
}

check_separation() { # ENVIRONMENT OTHER
  on "$1" has "$(prefix_of "$1")password" "$1-secret"
  on "$1" has "$(prefix_of "$1" web)replicas" 1
  same "$(on "$1" configsync get --prefix "$(prefix_of "$2")" -o json | jq '.keys | length')" 0
  same "$(opened "$1" "$1")" "$1-secret"
  says 1 'requires the key' opened "$2" "$1"
}

check_changes() {
  local service=$site/production/services/api name
  # A shared change reaches both.
  echo 'replicas: 2' >api/defaults.yaml
  echo "rollout: {folders: ['$(prefix_of production '*')'], steps: [{percent: 50, bake: 1h}]}" >>configsync.yaml
  push
  for name in staging production; do eventually has_replicas $name 2; done

  # A staged change bakes only in production.
  says 0 'can read' configsync bootstrap service api --prefix "$(prefix_of production)" --dir "$site/production"
  background canary "$program" render --prefix "$(prefix_of production)" --instance api-1 --out "$site/canary.json" \
    --endpoints "https://${addresses[production]}:2379" --cacert "$service/ca.pem" --cert "$service/api.pem" --key "$service/api.key"
  eventually on production configsync wait HEAD --consumers "$(prefix_of production)" --timeout "${PATIENCE:-240}"
  echo 'replicas: 3' >api/defaults.yaml
  push
  eventually has_replicas staging 3
  eventually canary_has 3
  has_replicas production 2
  same "$(on staging configsync rollout status -o json | jq '.rollouts | length')" 0
  says 0 skipped on production configsync rollout approve HEAD --skip --reason Tested --timeout "${PATIENCE:-240}"
  has_replicas production 3

  # One revert undoes it in both.
  git revert --no-edit HEAD >/dev/null
  git push -q origin main
  for name in staging production; do
    eventually has_replicas $name 2
    eventually on $name configsync status
  done
  eventually canary_has 2
}

# shellcheck disable=SC2119  # Gitea needs no further settings.
serve_gitea
gitea_token bot read:repository >"$work/token"
for layout in '{env}/{team}' '{team}/{env}'; do
  repository=$(tr -d '{/}' <<<"$layout")
  site=$work/$repository
  export CONFIGSYNC_CONTEXTS_FILE=$site/contexts.yaml
  create_repository "$repository"
  create_clusters "$repository"
  check_separation staging production
  check_separation production staging
  check_changes
  for name in canary {staging,production}{-run,}; do stop "$name"; done
done

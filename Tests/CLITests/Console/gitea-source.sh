# shellcheck shell=bash
# Prepares a scenario whose console opens pull requests at a real Gitea, which signs its merges with an SSH key.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${BASH_SOURCE[0]%/*}/console.sh"
# shellcheck source=Tests/CLITests/gitea.sh
source "$project/Tests/CLITests/gitea.sh"

mkdir "$work/gitea"
ssh-keygen -q -t ed25519 -N '' -f "$work/gitea/signing"
ssh-keygen -q -t ed25519 -N '' -f "$work/ada"
echo "ada@example.com $(cat "$work/ada.pub")" >"$work/signers"
git config gpg.format ssh && git config user.signingKey "$work/ada" && git config commit.gpgSign true

# Starts Gitea with the repository ada/config. MERGES is `always` or `never`: whether Gitea signs, with a trusted key.
serve_provider() { # MERGES
  echo "gitea@example.com $(cat "$work/gitea/signing.pub")" >>"$work/signers"
  serve_gitea '[repository.signing]' 'SIGNING_FORMAT = ssh' "SIGNING_KEY = $work/gitea/signing.pub" 'SIGNING_NAME = Gitea' \
    'SIGNING_EMAIL = gitea@example.com' "MERGES = $1"
  gitea_repository config
  gitea_api ada PATCH repos/ada/config '{"has_pull_requests": true, "allow_fast_forward_only_merge": true}' >/dev/null
  (umask 077 && gitea_token bot >"$work/token")
}

set_rules() { # none | owners | signatures | both
  printf 'apiVersion: configsync/v1\nname: acme\n' >configsync.yaml
  [[ $1 != @(owners|both) ]] || echo 'owners: {/prod/: [ada@example.com]}' >>configsync.yaml
  [[ $1 != @(signatures|both) ]] || echo 'signatures: required' >>configsync.yaml
  commit
}

# Pushes the first commit, and starts a member with a reconciler and a console. Each poll costs a TLS handshake in Git and a
# process in Gitea, so a long scenario sets POLLING=on-demand: the reconciler then polls only when a check waits for a commit.
follow_provider() {
  local interval=1s
  polling=${POLLING:-}
  [ -z "$polling" ] || interval=24h
  echo 'replicas: 1' >prod.yaml && commit && git push -qu origin main
  cat >"$work/sources.yaml" <<END
apiVersion: configsync/v1
signers: {ssh: "$work/signers"}
sources:
  - {name: acme, url: "$gitea/ada/config.git", interval: $interval, credentials: {passwordFile: "$work/token", caFile: "$gitea_ca"}}
pullRequests: [{source: acme, forge: gitea, tokenFile: "$work/token", caFile: "$gitea_ca"}]
END
  serve_plain --source-config "$work/sources.yaml" --listen-console "$CONSOLE"
  goes_live
}

# Opens a pull request for a preview, and sets $number and $description.
propose() { # QUERY
  local url
  url=$(post pull-requests "$(ask "changes?$1" | jq '{source: "acme", proposal}')" | jq -er .url)
  number=${url##*/}
  same "$url" "$gitea/ada/config/pulls/$number"
  description=$(gitea_api ada GET "repos/ada/config/pulls/$number" | jq -r .body)
}

press() { gitea_merge ada ada/config "$number" "$1" && git pull -q --ff-only; } # STYLE

# Runs the commands in the description of the pull request.
# shellcheck disable=SC2016  # The backticks are Markdown.
follow_description() { sed -n '/^```sh/,/^```/{/^```/!p}' <<<"$description" | bash -e >/dev/null 2>&1; }

head_is() { # RESULT
  # `sync` exits with 1 after a refusal.
  [ -z "$polling" ] || configsync sync || true
  answers "commits/$(git rev-parse HEAD)" .commit.result "$1"
}

goes_live() { eventually head_is applied; }

# Waits for the refusal of the branch's tip, and sets $trailer to the approval that its first error suggests.
is_refused() {
  local tip
  tip=$(git rev-parse HEAD)
  eventually head_is refused
  trailer=$(ask "commits/$tip" | grep -oE 'Configsync-Approve: [0-9a-f]{40}' | sed -n 1p)
}

approve() { git commit -q --allow-empty -m Approve -m "$trailer" && git push -q; }

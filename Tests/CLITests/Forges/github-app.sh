#!/usr/bin/env bash
# tier: slow
# needs: python:browser
# timed: a request must arrive within half of a token's 16 seconds
# A GitHub App fetches, sets statuses and opens pull requests, at a stand-in that enforces each token's expiry and permissions.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/../Console/console.sh"
home=$work/github github=https://127.0.0.1:${ports[2]}
remote=$github/acme/config.git
git init -q --bare -b main "$home/git/acme/config.git"
git remote add origin "$home/git/acme/config.git"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 -subj /CN=github \
  -addext subjectAltName=IP:127.0.0.1 -keyout "$home/tls.key" -out "$home/tls.pem" 2>/dev/null
# GitHub's keys have the format PKCS #1.
for name in app other; do openssl genrsa -traditional -out "$work/$name.pem" 2048; done
openssl rsa -in "$work/app.pem" -pubout -out "$home/app.pub" 2>/dev/null
install_app() { echo "{\"permissions\": {$1}, \"seconds\": $2, \"lag\": ${3:-0}}" >"$home/next.json" && mv "$home"/{next,installation}.json; } # PERMISSIONS SECONDS [LAG]
all='"contents": "write", "statuses": "write", "pull_requests": "write"'
install_app '"statuses": "write"' 16
background github "$(python_of browser)" -B "$project/Tests/CLITests/Forges/github_app.py" "${ports[2]}" "$home"
eventually curl -s --cacert "$home/tls.pem" "$github"
push_size() { echo "size: $1" >prod.yaml && commit && git push -q origin main; }
goes_live() { push_size "$1" && eventually has /prod/size "$1" && logs github "201 POST /api/v3/repos/acme/config/statuses/$(git rev-parse HEAD)"; }
push_size 1

cat >"$work/run.yaml" <<END
apiVersion: configsync/v1
sources:
  - name: acme
    url: $remote
    interval: 1s
    credentials: {githubAppId: Iv23test, githubAppKeyFile: "$work/app.pem", caFile: "$home/tls.pem"}
statuses: [{source: acme, forge: github}]
pullRequests: [{source: acme, forge: github}]
END
serve_plain --listen-console "$CONSOLE" --console-sources "$work/run.yaml"

# Each mistake is named.
as_app() { timeout "${PATIENCE:-240}" "$program" "${@:2}" --repo "$remote" --git-cacert "$home/tls.pem" --github-app-id Iv23test --github-app-key-file "$work/$1"; } # KEY COMMAND...
says 2 'grant contents: read' as_app app.pem plan
says 2 'its private key' as_app other.pem plan
says 2 'not the private key of a GitHub App' as_app master.key plan
says 2 'not the private key of a GitHub App' as_app missing.pem run
remote=git://127.0.0.1/config.git says 2 'a repository on GitHub' as_app app.pem run
says 2 'either a GitHub App or' as_app app.pem plan --git-password-file "$work/app.pem"
says 2 'needs --status-token-file, or a GitHub App' configsync run --repo "$remote" --status-forge github

# Tokens are reused, and renewed before they expire.
install_app "$all" 16
: >"$work/github.log"
background run "$program" run --config "$work/run.yaml" --log-level trace
goes_live 2
count() { grep -c "$1" "$work/github.log"; }
has_renewed_often() { (($(count '^201 POST .*/access_tokens') >= 10)); }
eventually has_renewed_often
install_app "$all" 3600
goes_live 3
(($(count /info/refs) > $(count /access_tokens)))
says 1 '' grep -v '^20[01]' "$work/github.log"

# A revoked token is replaced.
curl -fs --cacert "$home/tls.pem" -X POST "$github/revoke"
goes_live 4

# An uninstalled app is named as such, for the fetch and for the statuses.
rm "$home/installation.json"
curl -fs --cacert "$home/tls.pem" -X POST "$github/revoke"
causes() { configsync check -o json | jq -r '[.issues[] | select(.detail // "" | contains("not installed")).cause] | unique | join(" ")'; }
names_the_app() { same "$(causes)" 'source_stale statuses_failing'; }
eventually names_the_app
install_app "$all" 3600
goes_live 41
eventually says 0 Healthy configsync check

# Tokens are requested through the proxy of the fetch.
git config --global "http.$github/.proxy" "http://127.0.0.1:${ports[5]}"
says 2 "(from Git's http.proxy)" as_app app.pem plan --mirror-dir "$work/proxied"
git config --global --unset "http.$github/.proxy"

says 0 https://github.example/pull/1 post pull-requests "$(ask 'changes?to=edit:/prod/size&value=5' | jq '{source: "acme", proposal}')"
(cd "$work" && says 0 https://github.example/pull/1 as_app app.pem set prod/size 6 --pull-request github)
same "$(git ls-remote --heads origin | wc -l)" 3

# A new token is retried until GitHub has replicated it, for Git and for the API.
for status in 401 403; do
  install_app "$all" 3600 $status
  (cd "$work" && says 0 https://github.example/pull/1 as_app app.pem set prod/size $status --pull-request github)
  logs github "$status GET /api/v3/repos/acme/config/pulls not replicated"
done
logs github '401 GET /acme/config.git/info/refs not replicated'

# A team is asked for its review only with the permission to read members, and a user in any case.
stop run
echo 'owners: {/: ["@acme/platform", "@ada"]}' >>configsync.yaml && echo 'onCall: [ola@example.com]' >>configsync.yaml && push_size 7
propose() { (cd "$work" && unset CONFIGSYNC_ENDPOINTS && as_app app.pem set prod/size "$1" --pull-request github); }
install_app "$all" 3600
says 0 "can't request the review" propose 8
same "$(count '^201 POST .*/requested_reviewers')" 1
install_app "$all, \"members\": \"read\"" 3600
says 0 https://github.example/pull/1 propose 9
same "$(count '^201 POST .*/requested_reviewers')" 3

says 1 '' grep 'lacks\|expired' "$work/github.log"
says 1 '' grep -r 'ghs_canary\|eyJ[A-Za-z0-9_-]*\.eyJ' "$work"/{*.log,home,data}

# `bootstrap` ships the key instead of an earlier token.
echo canary-token >"$work/token"
says 0 '' configsync bootstrap --dir "$work/prod" --hosts a --repo "$remote" --git-password-file "$work/token" --secret-key "$key"
says 0 '' as_app app.pem bootstrap --dir "$work/prod"
cmp "$work/app.pem" "$work/prod/common/github-app.key"
test ! -e "$work/prod/common/git-token"
grep -q 'githubAppId: "Iv23test"' "$work/prod/common/run.yaml"

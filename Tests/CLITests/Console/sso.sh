# shellcheck shell=bash
# Prepares a scenario of single sign-on. The scenario defines `approve URL`, which takes a person's steps at the issuer
# and prints the URL to which the browser returns.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${BASH_SOURCE[0]%/*}/console.sh"
unset XDG_STATE_HOME BROWSER DISPLAY WAYLAND_DISPLAY
export CONFIGSYNC_REDIRECT_URL=http://127.0.0.1:${ports[5]}/callback
export ROTATIONS=${ROTATIONS:-1} callback=$CONSOLE/console/v1/oidc/callback
logins=$HOME/.local/state/configsync/logins.json

as_root() { configsync "$@" --user root:rootpw; }
location() { curl -sS -o /dev/null -w '%{redirect_url}' "$@"; }

# Enables authentication. Members of the group `payments` may use /payments/, and have no user of their own.
admit_payments() {
  configsync put /payments/limit 5 && configsync put /other/limit 6
  configsync auth user add root --new-password rootpw && configsync auth user give-role root root
  configsync auth role add payments && configsync auth role grant payments readwrite /payments/ --prefix
  configsync auth user add configsync:group:oidc:payments --no-password
  configsync auth user give-role configsync:group:oidc:payments payments
  configsync auth enable
}

# A token waits only four seconds for its key, which a busy machine may exceed. No other refusal is retried.
should_retry() { # START OUTPUT
  [[ $2 = *"can't fetch the issuer's keys"* ]] && ((SECONDS - $1 < ${PATIENCE:-240}))
}

# Signs in to the console with new cookies, and prints the URL at which the browser ends.
console_sign_in() { # [QUERY]
  local url start=$SECONDS jar=(-b "$work/cookies" -c "$work/cookies")
  while true; do
    rm -f "$work/cookies"
    url=$(location "${jar[@]}" "$CONSOLE/console/v1/oidc/start?${1:-}")
    while [[ $url != "$CONSOLE"/* ]]; do url=$(location "${jar[@]}" "$(approve "$url")"); done
    # This request leaves the cookies as they are, so the scenario still sees a failure.
    should_retry "$start" "$(curl -sS -b "$work/cookies" "$CONSOLE/console/v1/session")" || break
  done
  echo "$url"
}

# Starts `configsync login`, and sets $page to the URL that it prints.
start_login() {
  : >"$work/login.log"
  background login "$program" login "$@"
  eventually grep -q '^  http' "$work/login.log"
  page=$(sed -n 's/^  http/http/p' "$work/login.log")
}

log_in() { # CODE [FLAG...]
  local start=$SECONDS
  while true; do
    start_login "${@:2}"
    says 0 'close this page' curl -sS "$(approve "$page")"
    timeout "${PATIENCE:-240}" tail -s 0.05 --pid "${pids[login]}" -f /dev/null
    should_retry "$start" "$(<"$work/login.log")" || break
    ends login 1
  done
  ends login "$1"
}

# Breaks the stored token's signature, so that the cluster rejects it before it expires.
spoil_token() { sed -i -E 's/("idToken" *: "[^.]*\.[^.]*\.)......../\1AAAAAAAA/' "$logins"; }

key_id() { jq -r '.logins[0].idToken | split(".")[0] | gsub("-"; "+") | gsub("_"; "/") | @base64d | fromjson.kid' "$logins"; }

# Signs in to the console and at the terminal, before and after each of $ROTATIONS calls of `rotate`.
across_rotations() { # USER [LOGIN FLAG...]
  local round
  for ((round = 0; round <= ROTATIONS; round++)); do
    ((round == 0)) || rotate "$round"
    # Each of the two is the first to present a new key at least once.
    ((round % 2 == 0)) || log_in 0 "${@:2}"
    same "$(console_sign_in 'page=%23/keys:/payments/%3Fat%3D2')" "$CONSOLE/#/keys:/payments/?at=2"
    ((round % 2 == 1)) || log_in 0 "${@:2}"
    answers status '[.user, .keys]' "[\"$1\",1]"
    logs login "Logged in as $1."
    configsync put /payments/limit "$round"
    has /payments/limit "$round"
    says 1 "$1" configsync get /other/limit
    key_id >>"$work/key-ids"
  done
  same "$(sort -u "$work/key-ids" | wc -l)" $((ROTATIONS + 1))
}

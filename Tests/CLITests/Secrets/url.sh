#!/usr/bin/env bash
# tier: slow
# needs: age python:secrets
# Python's URL parser reads back a sealed and a SOPS password that references have percent-encoded.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
password='canary@:/?#% +&=ü€'
password_of() { # URL [QUERY PARAMETER THAT HOLDS THE URL]
  python3 - "$@" <<'END'
import sys
from urllib.parse import parse_qs, unquote, urlsplit
url = urlsplit(sys.argv[1])
for name in sys.argv[2:]:
    url = urlsplit(parse_qs(url.query)[name][0])
assert (url.username, url.hostname, url.path) == ("app", "db", "/shop"), url
print(unquote(url.password))
END
}

age-keygen -o "$work/age.key"
export SOPS_AGE_KEY_FILE=$work/age.key
echo "files: [{match: p/app.yaml, encode: document}]" >>configsync.yaml
mkdir p
cat >p/db.yaml <<'END'
url: postgres://app:${./password|url}@db/shop
legacy: postgres://app:${/p/old/password|url}@db/shop
changed: ${./password}
END
cat >p/app.yaml <<'END'
links: ["https://proxy/?target=${/p/db/url|url}&x=1"]
END
printf 'password: "%s"\n' "$password" >p/old.yaml
sops --encrypt --in-place --age "$(age-keygen -y "$work/age.key")" p/old.yaml
seal p/db.yaml password "$password"
says 0 "/p/db/url = (sealed)" configsync build
serve
publish
same "$(password_of "$(configsync get /p/db/url)")" "$password"
same "$(password_of "$(configsync get /p/db/legacy)")" "$password"
same "$(password_of "$(configsync get /p/app | jq -r '.links[0]')" target)" "$password"

# Adding the filter is a change, although the secret is the same.
has /p/db/changed "$password"
sed -i '/^changed/s/password/password|url/' p/db.yaml
commit
says 1 /p/db/changed configsync diff HEAD~1..HEAD
says 0 "1 applied" apply --repo .
has /p/db/changed 'canary%40%3A%2F%3F%23%25%20%2B%26%3D%C3%BC%E2%82%AC'
says 1 "" grep -l canary "$work"/*.log

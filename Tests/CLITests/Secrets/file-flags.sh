#!/usr/bin/env bash
# tier: slow
# needs: none
# A key or token in place of its file's path appears in no output, log, record, report or file name.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
mark=zq7canary

# Makes a copy of the repository with one more file, and exports its path.
variant() { # VARIABLE CONTENT
  export "$1=$work/inputs/$1"
  git clone -q . "${!1}"
  (cd "${!1}" && echo "$2" >db.yaml && commit)
}
# Gives the last commit a signature, which makes the reconciler read the trusted keys.
sign() { # REPOSITORY KIND
  local block="gpgsig -----BEGIN $2 SIGNATURE-----\n \n AAAA\n -----END $2 SIGNATURE-----"
  git -C "$1" update-ref HEAD "$(git -C "$1" cat-file commit HEAD | sed "/^committer /a $block" |
    git -C "$1" hash-object -t commit -w --stdin)"
}

mkdir "$work"/{inputs,runs}
echo 'prefix: /app/' >>configsync.yaml
echo 'replicas: 1' >app.yaml && commit
serve
says 0 applied apply
export PLAIN_REPO=$PWD
variant VAULT_REPO 'password: !from vault:secret/db#password'
variant FILE_REPO 'password: !from file:token'
variant SEALED_REPO 'a: 1'
# A commit without the secret would be applied, and the other variants would no longer descend from the live one.
(cd "$SEALED_REPO" && seal db.yaml password secret && git commit -qa --amend --no-edit)
for kind in SSH PGP; do
  variant "${kind}_SIGNED_REPO" 'a: 1'
  # Its first commits may be applied, so it is a source of its own.
  printf 'apiVersion: configsync/v1\nname: %s\nprefix: /%s/\nsignatures: required\n' "${kind,,}" "$kind" \
    >"$work/inputs/${kind}_SIGNED_REPO/configsync.yaml"
  (cd "$work/inputs/${kind}_SIGNED_REPO" && commit && commit)
  sign "$work/inputs/${kind}_SIGNED_REPO" "$kind"
done

# Nothing listens at CLOSED.
export CLOSED_ADDRESS=127.0.0.1:${ports[2]} PEER_ADDRESS=127.0.0.1:${ports[3]} RUNS=$work/runs
export CLOSED=https://$CLOSED_ADDRESS CERTS=$work/inputs/certs TOKEN=$work/inputs/token
export CA=$CERTS/ca.pem CERT=$CERTS/default.pem KEY=$CERTS/default.key AWS_CONFIG=$work/inputs/aws.yaml
export AWS_ENDPOINT_URL=$CLOSED AWS_EC2_METADATA_DISABLED=true VAULT_MAX_RETRIES=0 EDITOR=true
export CREDENTIALS_DIRECTORY=$work/inputs DEV_PORT=${ports[4]}
echo a-token-of-the-test >"$TOKEN"
printf 'apiVersion: configsync/v1\nmasterKeys: [{aws-kms: {key: alias/a, region: eu-west-1}}]\n' >"$AWS_CONFIG"
says 0 created configsync cert ca acme --dir "$CERTS"
says 0 created configsync cert issue default --member --hosts 127.0.0.1 --dir "$CERTS"

background records etcdctl watch --prefix / --rev 1
python3 -B "$project/Tests/CLITests/Secrets/file_flags.py" "$program" "$project/Sources"

# A reference to a file, with the secret in its place.
for secret in "$mark-horse" "hvs.CAESI${mark}MadeUpForThisTest"; do
  rm -rf "$FILE_REPO" && variant FILE_REPO "password: !from file:$secret"
  says 1 'not shown' apply --repo "$FILE_REPO" --secret-folder "$work/inputs"
done
says 0 'not shown' configsync secret status --repo "$FILE_REPO"

printf 'CONFIGSYNC_KEY_FILE=%s-a\nsources:\n  - credentials:\n      passwordFile: "%s-b"\n' "$mark" "$mark" >"$work/inputs/settings"
CONFIGSYNC_VAULT_TOKEN_FILE=$mark-c ETCD_KEY_FILE=$mark-d CONFIGSYNC_GIT_CERT=$mark-e \
  says 0 wrote configsync bugreport "$work/report.tar.gz" --settings "$work/inputs/settings" --log "$work/server.log"
tar -xzf "$work/report.tar.gz" -C "$work/runs"
grep -q CONFIGSYNC_VAULT_TOKEN_FILE "$work"/runs/*/settings-environment.txt

# The watch has seen every record that was ever written, and the search below covers its output.
configsync put /last 1 >/dev/null
logs records /last
logs records 'not shown'
# A file that the member removes during the search would be an error.
stop server
says 1 '' grep -rlia "$mark" "$work" --exclude-dir=inputs
prints_nothing find "$work" -iname "*$mark*"

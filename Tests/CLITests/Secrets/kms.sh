#!/usr/bin/env bash
# tier: slow
# needs: python:secrets
# AWS KMS, played by moto, is the master key and opens a file of SOPS. Then it stops answering, and comes back.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

export AWS_ENDPOINT_URL=http://127.0.0.1:${ports[7]} AWS_DEFAULT_REGION=eu-west-1 AWS_EC2_METADATA_DISABLED=true
mkdir ~/.aws; printf '[default]\naws_access_key_id = a\naws_secret_access_key = b\n' >~/.aws/credentials
background moto moto_server -H 127.0.0.1 -p "${ports[7]}"
eventually curl -sf "$AWS_ENDPOINT_URL/moto-api/"
arn=$(python -c 'import boto3; print(boto3.client("kms").create_key()["KeyMetadata"]["Arn"])')

echo 'password: hunter2' >app.yaml
sops --encrypt --in-place --kms "$arn" --encryption-context team:a app.yaml
echo 'a: 1' >private.yaml
commit
echo token >"$work/identity"
AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_ROLE_ARN=arn:aws:iam::123456789012:role/a \
  AWS_WEB_IDENTITY_TOKEN_FILE=$work/identity eventually says 0 hunter2 configsync secret open app.yaml password
master_keys "aws-kms: {key: '$arn'}"
AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b serve
eventually configsync apply
has /app/password hunter2

kill -STOP "${pids[moto]}"
stop server; serve
says 1 "the master key is unavailable: AWS KMS at" etcdctl get /app/password
says 1 "can't be reached" configsync secret master status
says 1 alarm:MASTERKEY configsync check
says 0 $'\nconfigsync_master_key_alarm 1' curl -s "$CONFIGSYNC_ENDPOINTS/metrics"
says 0 true curl -s "$CONFIGSYNC_ENDPOINTS/health"
echo 'a: 1' >plain.yaml; commit
says 0 "+1 -0" configsync apply
has /plain/a 1

kill -CONT "${pids[moto]}"
eventually has /app/password hunter2
# The last `apply` could not compare the secrets, so the source is stale until the next one.
eventually configsync apply
eventually configsync check
grep -q "the master key is available again" "$work/server.log"

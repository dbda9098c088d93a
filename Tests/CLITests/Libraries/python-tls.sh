#!/usr/bin/env bash
# tier: integration
# needs: none
# The Python library verifies a relay's certificate, and its children can connect whenever they were forked.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset "${!CONFIGSYNC_@}"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=relay \
  -addext subjectAltName=IP:127.0.0.1 -keyout "$work/key.pem" -out "$work/cert.pem" 2>/dev/null
PYTHONPATH=$here/../../../Clients/python/src PYTHONDONTWRITEBYTECODE=1 python3 "$here/python_tls.py" "$work/cert.pem" "$work/key.pem"

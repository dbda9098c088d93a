#!/usr/bin/env bash
# Issues NAME.pem again as if it were a year old and had DAYS left. A new certificate never counts as expiring.
# Usage: backdate.sh NAME CA DAYS, where NAME and CA are paths without .pem and .key.
set -euo pipefail
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT
: >"$scratch/index"
cat >"$scratch/config" <<END
[ca]
default_ca = own
[own]
database = $scratch/index
serial = $scratch/serial
default_md = sha256
copy_extensions = copyall
policy = any
[any]
commonName = optional
END
openssl x509 -x509toreq -in "$1.pem" -key "$1.key" -copy_extensions copyall -out "$scratch/request"
openssl ca -batch -notext -preserveDN -rand_serial -config "$scratch/config" -cert "$2.pem" -keyfile "$2.key" -outdir "$scratch" \
  -startdate "$(date -ud '1 year ago' +%y%m%d%H%M%SZ)" -days "$3" -in "$scratch/request" -out "$1.new" 2>/dev/null
mv "$1.new" "$1.pem"

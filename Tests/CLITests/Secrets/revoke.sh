#!/usr/bin/env bash
# tier: integration
# needs: none
# `cert revoke` writes lists that OpenSSL, etcd and a member accept, and loses no entry.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
cd "$work"

serial() { openssl x509 -in "$1" -noout -serial; }
entries() { openssl crl -in "$1" -noout -text | grep -c 'Serial Number'; }
verify() { openssl verify -crl_check -CAfile "$1" -CRLfile "$2" "$3"; } # CA CRL CERTIFICATE

says 0 created configsync cert ca acme
says 0 created configsync cert issue default --member --hosts 127.0.0.1
for name in ada bob eve; do says 0 created configsync cert issue "$name"; done
says 0 'CRL number 1, 0 revoked' configsync cert crl
says 0 OK verify ca.pem ca.crl ada.pem
says 0 'CRL number 2, 1 revoked' configsync cert revoke ada
cp ca.crl before.crl
says 0 'is already revoked' configsync cert revoke ada.pem
cmp ca.crl before.crl
says 0 'CRL number 3, 2 revoked' configsync cert revoke --serial "$(serial eve.pem)"
for name in ada eve; do says 2 'certificate revoked' verify ca.pem ca.crl "$name.pem"; done
says 0 OK verify ca.pem ca.crl bob.pem
says 1 'is revoked' configsync cert renew ada

# Commands that run at once keep each other's entries.
for number in 01 80 ff00; do background "revoke$number" "$program" cert revoke --serial "$number"; done
for number in 01 80 ff00; do ends "revoke$number" 0; done
same "$(entries ca.crl)" 5

# Mistakes change nothing.
cp ca.crl before.crl
says 0 created configsync cert ca acme --dir next
says 0 created configsync cert issue bob --dir next
says 1 'not issued by' configsync cert revoke bob next/bob.pem
says 1 "CA's own certificate" configsync cert revoke ca.pem
says 1 'not a certificate' configsync cert revoke bob.key
says 2 hexadecimal configsync cert revoke --serial xyz
head -c 200 ca.crl >cut.crl
for file in cut.crl ca.pem; do says 2 'Nothing was changed' configsync cert revoke bob --crl "$file"; done
cmp ca.crl before.crl

# The list of another CA with the same name stays in the file.
cp ca.crl both.crl
says 0 'CRL number 1, 1 revoked' configsync cert revoke next/bob.pem --dir next --crl both.crl
cmp -n "$(wc -c <ca.crl)" ca.crl both.crl
same "$(grep -c BEGIN both.crl)" 2

# CAs of OpenSSL, with a list that `openssl ca` has begun.
printf '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ncrlnumber=number\ndefault_md=default\n' >openssl.cnf
for algorithm in rsa:2048 ed25519; do
  : >index && echo 29 >number
  openssl req -x509 -newkey "$algorithm" -nodes -keyout root.key -out root.crt -subj '/O=Acme/CN=Root' 2>/dev/null
  for name in old new; do
    openssl req -new -key bob.key -subj "/CN=$name" | openssl x509 -req -CA root.crt -CAkey root.key -out "$name.crt" 2>/dev/null
  done
  ca=(openssl ca -config openssl.cnf -cert root.crt -keyfile root.key)
  says 0 Revoking "${ca[@]}" -revoke old.crt -crl_reason keyCompromise
  "${ca[@]}" -gencrl -crldays 1 2>/dev/null | openssl crl -outform DER -out root.der
  says 0 'CRL number 42, 2 revoked' configsync cert revoke new.crt --ca-cert root.crt --ca-key root.key --crl root.der
  openssl crl -inform DER -in root.der -out root.crl
  for name in old new; do says 2 'certificate revoked' verify root.crt root.crl "$name.crt"; done
  says 0 'Key Compromise' openssl crl -in root.crl -noout -text
done

url=https://127.0.0.1:${ports[0]}
as() { configsync get --prefix /none --endpoints "$url" --cacert ca.pem --cert "$1.pem" --key "$1.key"; }
flags=(--listen-client-urls "$url" --advertise-client-urls "$url" --listen-peer-urls "http://127.0.0.1:${ports[1]}"
  --cert-file default.pem --key-file default.key --trusted-ca-file ca.pem --client-cert-auth --client-crl-file ca.crl)
for server in "$project/.build-etcd/newest/usr/bin/etcd" "$program"; do
  [ -x "$server" ] || continue
  if [ "$server" = "$program" ]; then command=("$program" server); else command=("$server"); fi
  background server "${command[@]}" --data-dir "data-${server##*/}" "${flags[@]}"
  eventually as bob
  says 2 '' as ada
  as bob
  stop server
done

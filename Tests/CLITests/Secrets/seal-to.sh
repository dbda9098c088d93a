#!/usr/bin/env bash
# tier: integration
# needs: none
# Each environment's values are sealed to its own key file, and a command that reseals them to another says so.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

opened() { configsync secret open "$1" "$2" --secret-key "$3"; } # FILE PATH KEY
staging=$work/staging.key

seal production/db.yaml password live
seal staging/db.yaml password early
echo 'files: [{match: "staging/**", sealTo: staging.pub}]' >>configsync.yaml
commit

# A missing key file never falls back to the default.
says 2 "secret keygen --seal-to staging.pub" seal staging/db.yaml token test
says 0 "staging.pub, which does not exist" configsync validate
says 2 "must be a .pub file" configsync secret keygen --seal-to ../staging.pub --no-recovery --out "$staging"
says 0 "wrote staging.pub: commit it" configsync secret keygen --seal-to staging.pub --no-recovery --out "$staging"
same "$(git status --porcelain)" '?? staging.pub'
says 1 "already has keys in staging.pub" configsync secret keygen --seal-to staging.pub --no-recovery --out "$work/x.key"
commit

# After a change of sealTo, existing values are resealed only with a key that decrypts them.
says 1 "sealed to .configsync.pub, but its file uses staging.pub: seal a new value" configsync secret status
says 1 "Nothing was changed" configsync secret rotate --seal-to staging.pub --secret-key "$staging"
prints_nothing git status --porcelain
says 0 "staging/db.yaml:1: was sealed to .configsync.pub" configsync secret rotate --seal-to staging.pub --secret-key "$key"
same "$(git show --format= --name-only)" staging/db.yaml

# Neither key decrypts the other's secrets.
seal staging/db.yaml token test
EDITOR="sed -i s/early/edited/" says 0 "1 value sealed" configsync secret edit staging/db.yaml --secret-key "$staging"
commit
says 0 "3 secrets, 0 problems" configsync secret status
same "$(opened staging/db.yaml password "$staging")" edited
says 1 "requires the key" opened staging/db.yaml password "$key"
says 1 "requires the key" opened staging/db.yaml token "$key"
says 1 "requires the key" opened production/db.yaml password "$staging"

# Replacing a key touches only its file and its values.
says 0 "rotate --seal-to staging.pub" configsync secret keygen --seal-to staging.pub --replace --no-recovery --out "$work/new.key"
says 1 "rotate --seal-to staging.pub" configsync secret status
says 2 "no rule" configsync secret rotate --seal-to other.pub --secret-key "$staging"
says 0 "resealed 2 values" configsync secret rotate --seal-to staging.pub --secret-key "$staging"
same "$(git show --format= --name-only | xargs)" "staging.pub staging/db.yaml"
says 0 "resealed 1 value" configsync secret rotate --secret-key "$key"
same "$(git show --format= --name-only)" production/db.yaml

# Production's secret reaches staging's key only with production's key, and never silently.
says 1 'is a secret' configsync set /staging/db/copy --from /production/db/password
git mv production/db.yaml staging/moved.yaml
says 1 "requires the key" configsync secret rebind staging/moved.yaml --secret-key "$work/new.key"
says 0 "(was sealed to .configsync.pub)" configsync secret rebind staging/moved.yaml --secret-key "$key"
same "$(opened staging/moved.yaml password "$work/new.key")" live

#!/usr/bin/env bash
# tier: integration
# needs: python:editors
# pytest-lsp, with the capabilities of several editors, gets each feature of the language server, and checks its messages.
# shellcheck source=Tests/CLITests/Editors/repository.sh
source "${0%/*}/repository.sh"
git clone -q --no-local . "$work/origin" && git -C "$work/origin" config uploadpack.allowFilter true
git clone -q --filter=blob:none --sparse "file://$work/origin" "$work/partial"
state() { find . "$work"/{partial,home,tmp} -printf '%p %s %T@\n' | sort; }
"$(python_of editors)" -B -m pytest -qx -p no:cacheprovider -o asyncio_mode=auto "$here/protocol.py" -k 'not read_only'
before=$(state)
PARTIAL=$work/partial CONFIGSYNC_SECRET_KEY=$key \
  "$(python_of editors)" -B -m pytest -qx -s -p no:cacheprovider -o asyncio_mode=auto "$here/protocol.py" -k read_only
same "$(diff <(echo "$before") <(state) || true)" ''
says 1 '"code":-32700' configsync lsp --clientProcessId=1 < <(printf 'Content-Length: 1\r\n\r\n{')

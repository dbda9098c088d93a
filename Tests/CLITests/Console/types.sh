#!/usr/bin/env bash
# tier: slow
# needs: none
# The console shows the type of a value and a change of it, and never lists type marks as keys.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/console.sh"
serve_plain --listen-console "$CONSOLE"
echo 'port: 80' >api.yaml
publish
first=$(revision_of /api/port)
change api.yaml 's/80/"80"/'
second=$(revision_of /api/port)
configsync put /other 1

retyped='[["/api/port",{"new":"string","old":"number"}]]'
eventually answers "changes?from=$first&to=$second" '[.rows[] | [.key, .types]]' "$retyped"
answers "changes?from=$first&to=live&under=/api/" '[.rows[] | [.key, .types]]' "$retyped"
answers 'key?key=/api/port' '[.type, .history[].types.new]' '["string","string",null]'
answers "key?key=/api/port&at=$first" .type number
answers 'keys?under=' '[.total, .rows[].path]' '[2,"/"]'
answers 'search?q=port' '[.keys[].path]' '["/api/port"]'

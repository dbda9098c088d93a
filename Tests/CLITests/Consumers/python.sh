#!/usr/bin/env bash
# tier: slow
# needs: python:etcd3
# The example in Python follows commits with an etcd client.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
take_example repository
publish
background python "$(python_of etcd3)" "$project/Examples/python/follow_limits.py" 127.0.0.1 "${ports[0]}"
logs python 'items per order: 10'
change production/api.yaml 's/Order: 10/Order: many/'
logs python 'keeping the former limits'
stop server
serve
change production/api.yaml 's/many/30/'
logs python 'items per order: 30'

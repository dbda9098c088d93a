id: api
type: roundrobin
nodes: {"127.0.0.1:8080": 1}

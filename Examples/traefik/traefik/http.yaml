routers:
  store:
    rule: Path(`/version`)
    service: store
services:
  store:
    loadBalancer:
      servers:
        - url: http://127.0.0.1:2379

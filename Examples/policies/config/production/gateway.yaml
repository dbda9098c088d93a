allow: [10.0.0.0/16]
routes:
  - {pattern: '^/orders/(?P<id>\d+)$', service: api, port: 8080}

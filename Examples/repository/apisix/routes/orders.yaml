id: orders
uri: /orders/*
upstream_id: api

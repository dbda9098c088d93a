apiVersion: configsync/v1
name: examples
files:
  - {match: "production/flags/*.yaml", encode: document}
  # APISIX reads a route as one key with JSON: /apisix/routes/ID.
  - {match: "apisix/**", encode: document}

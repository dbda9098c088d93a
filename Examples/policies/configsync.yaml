apiVersion: configsync/v1
root: config
files:
  - {match: "*/gateway.yaml", schema: gateway.schema.json}
  - {match: "**/*.properties", syntax: properties}
schemas: enforce
formats: enforce
policies: [rules/*.jsonnet]

apiVersion: configsync/v1
name: traefik
# Traefik reads keys without a leading slash, and a key for each item of a list.
prefix: ""
files:
  - {match: "traefik/*.yaml", lists: indexed}

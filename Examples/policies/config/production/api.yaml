port: 8080
timeout: 2s
database: {host: db.production.example.com, password: !from "vault:secret/api#password"}
pool: {min: 5, max: 40}
resources:
  requests: {memory: 512Mi}
  limits: {memory: 1Gi}

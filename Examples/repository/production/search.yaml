version: "1.10"
pool:
  size: 10

port: 8081
maxBody: 1m
pages:
  - {path: /hello, text: Welcome}

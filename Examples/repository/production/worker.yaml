queue:
  name: orders
  batch-size: 20

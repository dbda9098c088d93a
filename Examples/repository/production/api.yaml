limits:
  itemsPerOrder: 10
  itemsForDiscount: 5
  reservation: 15m

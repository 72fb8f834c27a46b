topics:
  orders: 1

topics:
  booked: 1
  payments:
    records:
      - { key: ann, value: { id: p1, account: ann, cents: 250 } }
      - { key: ann, value: { id: p2, account: ann, cents: 100 } }
      - { key: bob, value: { id: p3, account: bob, cents: 990 } }

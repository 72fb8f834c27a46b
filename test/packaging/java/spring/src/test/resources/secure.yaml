users:
  alice: secret

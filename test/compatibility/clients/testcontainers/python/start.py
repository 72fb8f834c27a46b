"""Starts a broker with Testcontainers, prints its address, and removes it when the standard input ends: start.py IMAGE [kraft]"""

import sys

from testcontainers.community.kafka import KafkaContainer

kafka = KafkaContainer(sys.argv[1])
if sys.argv[2:] == ["kraft"]:
    kafka.with_kraft()
with kafka:
    print(kafka.get_bootstrap_server(), flush=True)
    sys.stdin.read()

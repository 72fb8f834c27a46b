"""The kafka-python producer with idempotence. test/compatibility/clients/README.md describes its input and output."""

import sys

from kafka import KafkaProducer

producer = KafkaProducer(bootstrap_servers=sys.argv[1], enable_idempotence=True)
for line in sys.stdin:
    partition, value = line.split()
    sent = producer.send(sys.argv[2], value.encode(), partition=int(partition))
    sent.add_callback(lambda value, written: print(value, "ok", written.offset, flush=True), value)
    sent.add_errback(lambda value, error: print(value, "failed", repr(error), flush=True), value)
producer.close()

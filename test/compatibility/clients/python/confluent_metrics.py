"""Produces records until it is killed, and sends its metrics when the broker asks for them. See test/compatibility/clients/README.md."""

import sys
import time

from confluent_kafka import Producer

bootstrap, topic, client_id = sys.argv[1:]
producer = Producer({"bootstrap.servers": bootstrap, "client.id": client_id, "log_level": 0})
while True:
    producer.produce(topic, b"value")
    producer.flush()
    time.sleep(0.2)

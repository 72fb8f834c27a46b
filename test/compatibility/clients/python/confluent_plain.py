"""The confluent-kafka (librdkafka) producer with default settings. test/compatibility/clients/README.md describes its input and output."""

import sys
import threading

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": sys.argv[1], **dict(setting.split("=", 1) for setting in sys.argv[3:])})


def delivered(error, message) -> None:
    print(message.value().decode(), f"ok {message.offset()}" if error is None else f"failed {error}", flush=True)


def send_input() -> None:
    for line in sys.stdin:
        partition, value = line.split()
        producer.produce(sys.argv[2], value=value.encode(), partition=int(partition), on_delivery=delivered)


sender = threading.Thread(target=send_input, daemon=True)
sender.start()
while sender.is_alive():
    producer.poll(0.1)
producer.flush()

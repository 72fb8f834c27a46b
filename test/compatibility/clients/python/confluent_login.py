"""Logs in with confluent-kafka (librdkafka), writes and reads. See test/compatibility/clients/README.md."""

import time

from confluent_kafka import Consumer, KafkaException, Producer
from login import run, settings


def connect(client, **more):
    """Creates a client. librdkafka retries after a failed login, so collect its errors."""
    errors = []
    return client({**settings["librdkafka"], **more, "error_cb": errors.append, "log_level": 0}), errors


def produce(topic: str) -> None:
    producer, errors = connect(Producer, **{"message.timeout.ms": 10000})
    producer.produce(topic, b"one", on_delivery=lambda error, _: errors.append(error) if error is not None else None)
    deadline = time.monotonic() + 20
    while len(producer) > 0 and not errors and time.monotonic() < deadline:
        producer.poll(0.1)
    if errors:
        raise KafkaException(errors[0])


def consume(topic: str, group: str) -> None:
    consumer, errors = connect(Consumer, **{"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([topic])
    try:
        deadline = time.monotonic() + 20
        while time.monotonic() < deadline:
            message = consumer.poll(0.1)
            if message is not None and message.error() is None:
                consumer.commit(message, asynchronous=False)
                return
            if message is not None or errors:
                raise KafkaException(errors[0] if message is None else message.error())
        raise TimeoutError("no record within 20 s")
    finally:
        consumer.close()


run(produce, consume)

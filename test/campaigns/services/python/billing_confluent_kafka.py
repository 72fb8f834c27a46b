"""The billing service with confluent-kafka, at its default settings."""

import json

from confluent_kafka import Consumer, Producer


def run(stopping, bootstrap, group, orders, invoices):
    producer = Producer({"bootstrap.servers": bootstrap})
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group})
    consumer.subscribe([orders])
    try:
        while not stopping.is_set():
            message = consumer.poll(0.1)
            if message is None or message.error():
                continue
            order = json.loads(message.value())
            producer.produce(invoices, json.dumps({"id": order["id"], "cents": order["cents"]}))
            producer.flush()
    finally:
        consumer.close()
        producer.close()

"""The billing service with kafka-python, at its default settings."""

import json
from contextlib import closing
from itertools import chain

from kafka import KafkaConsumer, KafkaProducer


def run(stopping, bootstrap, group, orders, invoices):
    with (
        closing(KafkaProducer(bootstrap_servers=bootstrap)) as producer,
        closing(KafkaConsumer(orders, bootstrap_servers=bootstrap, group_id=group)) as consumer,
    ):
        # Load the metadata before the first join. Otherwise kafka-python 3.0 joins again when the metadata arrives.
        # If a poll times out during that second join, the client never takes its assignment.
        consumer.partitions_for_topic(orders)
        while not stopping.is_set():
            for message in chain.from_iterable(consumer.poll(100).values()):
                order = json.loads(message.value)
                producer.send(invoices, json.dumps({"id": order["id"], "cents": order["cents"]}).encode()).get()

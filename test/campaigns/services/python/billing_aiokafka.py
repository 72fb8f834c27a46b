"""The billing service with aiokafka, at its default settings."""

import asyncio
import json
from itertools import chain

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer


async def serve(stopping, bootstrap, group, orders, invoices):
    async with (
        AIOKafkaProducer(bootstrap_servers=bootstrap) as producer,
        AIOKafkaConsumer(orders, bootstrap_servers=bootstrap, group_id=group) as consumer,
    ):
        while not stopping.is_set():
            for message in chain.from_iterable((await consumer.getmany(timeout_ms=100)).values()):
                order = json.loads(message.value)
                invoice = {"id": order["id"], "cents": order["cents"]}
                await producer.send_and_wait(invoices, json.dumps(invoice).encode())


def run(*arguments):
    asyncio.run(serve(*arguments))

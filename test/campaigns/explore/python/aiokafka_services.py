"""Services with aiokafka. Each takes the bootstrap servers, a store, and whether it has its bug."""

import asyncio
import json
from contextlib import asynccontextmanager, suppress
from uuid import uuid4

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from aiokafka.errors import CommitFailedError, IllegalStateError


@asynccontextmanager
async def serve(servers, handle, normal_errors=(CommitFailedError, IllegalStateError)):
    """Commits each order after `handle`, in a task. Other errors than the normal ones of a commit end the task."""

    async def run():
        async for message in consumer:
            await handle(json.loads(message.value), producer)
            with suppress(*normal_errors):
                await consumer.commit({TopicPartition(message.topic, message.partition): message.offset + 1})

    async with (
        AIOKafkaProducer(bootstrap_servers=servers) as producer,
        AIOKafkaConsumer("orders", bootstrap_servers=servers, group_id="billing", enable_auto_commit=False) as consumer,
    ):
        task = asyncio.create_task(run())
        yield
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


async def bill(order, producer):
    await producer.send_and_wait("invoices", json.dumps({"order": order["id"]}).encode(), order["customer"].encode())


def relay(servers, store, has_bug):
    return serve(servers, bill)


def fatal_commit(servers, store, has_bug):
    """Bug: a failed commit ends the task, while the client stays in its group."""
    return serve(servers, bill, ()) if has_bug else serve(servers, bill)


def counted_twice(servers, store, has_bug):
    """Bug: each delivery of an order adds a new row."""

    async def handle(order, _producer):
        store[uuid4() if has_bug else order["id"]] = order["cents"]

    return serve(servers, handle)


def ignored_save(servers, store, has_bug):
    """Bug: the handler ignores an error of its database. The twin tries again."""

    async def handle(order, _producer):
        while True:
            try:
                store[order["id"]] = order["cents"]
                return
            except ConnectionError:
                if has_bug:
                    return
                await asyncio.sleep(0.3)

    return serve(servers, handle)


@asynccontextmanager
async def no_group(servers, store, has_bug):
    """Bug: it has no group, and begins at the end of its input. The twin stores its position."""

    async def run():
        async for message in consumer:
            await bill(json.loads(message.value), producer)
            store["position"] = message.offset + 1

    partition = TopicPartition("orders", 0)
    async with AIOKafkaProducer(bootstrap_servers=servers) as producer, AIOKafkaConsumer(bootstrap_servers=servers) as consumer:
        consumer.assign([partition])
        store.setdefault("position", await consumer.position(partition))
        if not has_bug:
            consumer.seek(partition, store["position"])
        task = asyncio.create_task(run())
        yield
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


def revenue(servers, store, has_bug):
    return counted_twice(servers, store, False)

"""The steps of ../steps.ts with aiokafka."""

import asyncio
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

# Old versions require the loop as an argument.
loop = asyncio.new_event_loop()
asyncio.set_event_loop(loop)


async def produce(bootstrap, topic, partitions, count):
    producer = AIOKafkaProducer(loop=loop, bootstrap_servers=bootstrap.split(","), acks="all")
    await producer.start()
    futures = []
    for i in range(int(count)):
        futures.append(await producer.send(topic, key=b"key-%d" % i, value=b"value-%d" % i, partition=i % int(partitions)))
    await asyncio.gather(*futures)
    await producer.stop()


async def consume(bootstrap, topic, group, count):
    consumer = AIOKafkaConsumer(
        topic, loop=loop, bootstrap_servers=bootstrap.split(","), group_id=group, auto_offset_reset="earliest", enable_auto_commit=False
    )
    await consumer.start()
    for _ in range(int(count)):
        record = await consumer.getone()
        print(record.partition, record.offset, record.key.decode(), record.value.decode())
    await consumer.commit()
    await consumer.stop()


async def groups(bootstrap):
    from aiokafka.admin import AIOKafkaAdminClient

    admin = AIOKafkaAdminClient(bootstrap_servers=bootstrap.split(","))
    await admin.start()
    for group, *_ in await admin.list_consumer_groups():
        print(group)
        for partition, committed in (await admin.list_consumer_group_offsets(group)).items():
            print(group, partition.topic, partition.partition, committed.offset)
    await admin.close()


loop.run_until_complete({"produce": produce, "consume": consume, "groups": groups}[sys.argv[1]](*sys.argv[2:]))

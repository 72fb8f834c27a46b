"""The aiokafka producer with idempotence. test/compatibility/clients/README.md describes its input and output."""

import asyncio
import sys

from aiokafka import AIOKafkaProducer


async def report(value: str, sent) -> None:
    try:
        print(value, "ok", (await sent).offset, flush=True)
    except Exception as error:
        print(value, "failed", repr(error), flush=True)


async def main() -> None:
    async with AIOKafkaProducer(bootstrap_servers=sys.argv[1], enable_idempotence=True) as producer, asyncio.TaskGroup() as reports:
        while line := await asyncio.to_thread(sys.stdin.readline):
            partition, value = line.split()
            reports.create_task(report(value, await producer.send(sys.argv[2], value.encode(), partition=int(partition))))


asyncio.run(main())

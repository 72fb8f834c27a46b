"""The aiokafka producer with default settings, which include acks=1. test/compatibility/clients/README.md describes its input and output."""

import asyncio
import json
import sys

from aiokafka import AIOKafkaProducer
from aiokafka.errors import KafkaError


async def report(value: str, sent) -> None:
    try:
        print(value, "ok", (await sent).offset, flush=True)
    except Exception as error:
        print(value, "failed", repr(error), flush=True)


async def main() -> None:
    settings = {name: json.loads(value) for name, value in (setting.split("=", 1) for setting in sys.argv[3:])}
    async with AIOKafkaProducer(bootstrap_servers=sys.argv[1], **settings) as producer, asyncio.TaskGroup() as reports:
        while line := await asyncio.to_thread(sys.stdin.readline):
            partition, value = line.split()
            try:
                reports.create_task(report(value, await producer.send(sys.argv[2], value.encode(), partition=int(partition))))
            except KafkaError as error:
                # send() itself fails if a full batch waits too long, or if the metadata lacks the topic.
                print(value, "failed", repr(error), flush=True)


asyncio.run(main())

"""Logs in with aiokafka, writes and reads. See test/compatibility/clients/README.md."""

import asyncio
import ssl
import tempfile

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.abc import AbstractTokenProvider
from login import run, settings


class Token(AbstractTokenProvider):
    async def token(self) -> str:
        return settings["token"]


def options() -> dict:
    context = ssl.create_default_context(cadata=settings["ca"])
    if "cert" in settings:
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(settings["key"] + settings["cert"])
            file.flush()
            context.load_cert_chain(file.name)
    common = {"bootstrap_servers": settings["brokers"], "ssl_context": context}
    mechanism = settings.get("mechanism")
    if mechanism is None:
        return {**common, "security_protocol": "SSL"}
    common.update(security_protocol="SASL_SSL", sasl_mechanism=mechanism)
    if mechanism == "OAUTHBEARER":
        return {**common, "sasl_oauth_token_provider": Token()}
    return {**common, "sasl_plain_username": settings["user"], "sasl_plain_password": settings["password"]}


async def produce(topic: str) -> None:
    producer = AIOKafkaProducer(**options())
    try:
        await producer.start()
        await producer.send_and_wait(topic, b"one")
    finally:
        await producer.stop()


async def consume(topic: str, group: str) -> None:
    consumer = AIOKafkaConsumer(topic, group_id=group, auto_offset_reset="earliest", enable_auto_commit=False, **options())
    try:
        await consumer.start()
        await asyncio.wait_for(consumer.getone(), 20)
        await consumer.commit()
    finally:
        await consumer.stop()


run(lambda topic: asyncio.run(produce(topic)), lambda topic, group: asyncio.run(consume(topic, group)))

"""Uses kafka-python with default settings. See test/campaigns/ordinary/README.md."""

import ssl

from kafka import KafkaConsumer, KafkaProducer
from ordinary import login, run, value

settings = {"bootstrap_servers": login["brokers"]}
if "user" in login:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=login["ca"])
    settings |= {
        "security_protocol": "SASL_SSL",
        "ssl_context": context,
        "sasl_mechanism": "SCRAM-SHA-512",
        "sasl_plain_username": login["user"],
        "sasl_plain_password": login["password"],
    }


def connect_producer(topic: str):
    producer = KafkaProducer(**settings)

    def send(keys) -> None:
        for sent in [producer.send(topic, value, key) for key in keys]:
            sent.get()

    return send


def read_keys(topic: str, group: str):
    for record in KafkaConsumer(topic, group_id=group, **settings):
        yield record.key


run(connect_producer, read_keys)

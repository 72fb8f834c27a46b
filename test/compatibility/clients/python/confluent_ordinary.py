"""Uses confluent-kafka (librdkafka) with default settings. See test/campaigns/ordinary/README.md."""

from confluent_kafka import Consumer, KafkaException, Producer
from ordinary import login, run, value

settings = {"bootstrap.servers": ",".join(login["brokers"])}
if "user" in login:
    settings |= {
        "security.protocol": "SASL_SSL",
        "ssl.ca.pem": login["ca"],
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.username": login["user"],
        "sasl.password": login["password"],
    }


def check(error, _message=None) -> None:
    if error is not None:
        raise KafkaException(error)


def connect_producer(topic: str):
    producer = Producer(settings)

    def send(keys) -> None:
        for key in keys:
            producer.produce(topic, value, key, on_delivery=check)
        producer.flush()

    return send


def read_keys(topic: str, group: str):
    consumer = Consumer({**settings, "group.id": group})
    consumer.subscribe([topic])
    while True:
        message = consumer.poll(1)
        if message is not None:
            check(message.error())
            yield message.key()


run(connect_producer, read_keys)

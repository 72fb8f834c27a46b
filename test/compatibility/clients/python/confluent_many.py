"""Runs many producers of confluent-kafka (librdkafka) with default settings. See test/campaigns/reconnects/README.md."""

import json
import os
import sys
import threading
import time

from confluent_kafka import KafkaError, Producer

topic, count = sys.argv[1:]
login = json.loads(os.environ["LOGIN"])
settings = {
    "bootstrap.servers": ",".join(login["brokers"]),
    "security.protocol": "SASL_SSL",
    "ssl.ca.pem": login["ca"],
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": login["user"],
    "sasl.password": login["password"],
}


def produce(name: str) -> None:
    def tell(outcome: str) -> None:
        # Write each line at once, because print mixes the lines of threads.
        os.write(1, f"{name} {outcome}\n".encode())

    def on_error(error) -> None:
        if error.fatal() or error.code() == KafkaError._AUTHENTICATION:
            tell(f"fatal {error.str()}")

    def on_delivery(error, _message) -> None:
        tell("ok" if error is None else f"failed {error.str()}")

    producer = Producer({**settings, "error_cb": on_error})
    while True:
        producer.produce(topic, "value", name, on_delivery=on_delivery)
        producer.flush()
        time.sleep(1)


for index in range(int(count)):
    threading.Thread(target=produce, args=(str(index),), daemon=True).start()
    time.sleep(0.02)
sys.stdin.read()
os._exit(0)

"""Services with confluent-kafka. Each takes the bootstrap servers, a store, and whether it has its bug."""

import json
import threading
from contextlib import closing, contextmanager

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

MANUAL_COMMIT = {"enable.auto.commit": False}
KIP_848 = {"group.protocol": "consumer"}


@contextmanager
def serve(servers, handle, consuming, producing=None):
    """Calls `handle` for each order, in a thread. An error ends the thread."""
    stopping = threading.Event()

    def run():
        producer = Producer({"bootstrap.servers": servers, **(producing or {})})
        if producing and "transactional.id" in producing:
            producer.init_transactions()
        with closing(Consumer({"bootstrap.servers": servers, "group.id": "billing", **consuming})) as consumer:
            consumer.subscribe(["orders"])
            while not stopping.is_set():
                message = consumer.poll(0.1)
                if message is not None and not message.error():
                    handle(message, consumer, producer)

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()


def send_invoice(message, producer):
    """Returns the error of the write, if any."""
    errors = []
    invoice = json.dumps({"order": json.loads(message.value())["id"]})
    producer.produce("invoices", invoice, message.key(), on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    return errors[0]


def relay(servers, store, has_bug):
    return unchecked_delivery(servers, store, False)


def unchecked_delivery(servers, store, has_bug):
    """Bug: flush() does not raise an error for a failed write, and the client has stored the offset before."""

    def handle(message, consumer, producer):
        error = send_invoice(message, producer)
        if has_bug:
            return
        if error:
            raise KafkaException(error)
        try:
            consumer.store_offsets(message)
        except KafkaException:
            pass  # The partition has a new owner, which gets the order again.

    return serve(servers, handle, {"enable.auto.offset.store": has_bug})


def fatal_commit_848(servers, store, has_bug):
    """Bug: a failed commit ends the thread, but not the process."""

    def handle(message, consumer, producer):
        if error := send_invoice(message, producer):
            raise KafkaException(error)
        try:
            consumer.commit(message, asynchronous=False)
        except KafkaException:
            if has_bug:
                raise

    return serve(servers, handle, MANUAL_COMMIT | KIP_848)


def no_rewind(servers, store, has_bug, consuming=MANUAL_COMMIT):
    """Bug: after an aborted transaction, it goes on with the next order."""

    def handle(message, consumer, producer):
        def position(offset):
            return TopicPartition(message.topic(), message.partition(), offset)

        producer.begin_transaction()
        try:
            send_invoice(message, producer)
            producer.send_offsets_to_transaction([position(message.offset() + 1)], consumer.consumer_group_metadata())
            producer.commit_transaction()
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            producer.abort_transaction()
            if not has_bug and any(each.partition == message.partition() for each in consumer.assignment()):
                consumer.seek(position(message.offset()))

    return serve(servers, handle, consuming, {"transactional.id": "billing"})


def transactions_848(servers, store, has_bug):
    return no_rewind(servers, store, False, MANUAL_COMMIT | KIP_848)

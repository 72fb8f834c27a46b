"""The steps of ../steps.ts with confluent-kafka, which contains librdkafka."""

import sys

import confluent_kafka
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def produce(bootstrap, topic, partitions, count):
    producer = Producer({"bootstrap.servers": bootstrap, "default.topic.config": {"acks": "all"}})
    errors = []
    for i in range(int(count)):
        producer.produce(topic, f"value-{i}", f"key-{i}", i % int(partitions), on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    assert errors == [None] * int(count), errors


def consume(bootstrap, topic, group, count):
    settings = {"group.id": group, "enable.auto.commit": False, "default.topic.config": {"auto.offset.reset": "earliest"}}
    consumer = Consumer({"bootstrap.servers": bootstrap, "enable.partition.eof": False, **settings})
    consumer.subscribe([topic])
    for _ in range(int(count)):
        message = consumer.poll()
        if message.error():
            raise KafkaException(message.error())
        print(message.partition(), message.offset(), message.key().decode(), message.value().decode())
    consumer.commit(asynchronous=False)
    consumer.close()


def groups(bootstrap):
    from confluent_kafka.admin import AdminClient

    admin = AdminClient({"bootstrap.servers": bootstrap})
    list_offsets = offsets_from_admin if hasattr(admin, "list_consumer_groups") else offsets_from_consumers
    for group, offsets in list_offsets(admin, bootstrap):
        print(group)
        for each in offsets:
            assert each.error is None, each
            if each.offset >= 0:
                print(group, each.topic, each.partition, each.offset)


def offsets_from_admin(admin, _bootstrap):
    listed = admin.list_consumer_groups().result()
    assert not listed.errors, listed.errors
    for group in (each.group_id for each in listed.valid):
        futures = admin.list_consumer_group_offsets([confluent_kafka.ConsumerGroupTopicPartitions(group)])
        yield group, futures[group].result().topic_partitions


def offsets_from_consumers(admin, bootstrap):
    """Before version 2.0, only a consumer can fetch the offsets of a group."""
    topics = admin.list_topics(timeout=30).topics
    for group in (each.id for each in admin.list_groups(timeout=30)):
        partitions = [TopicPartition(name, index) for name in topics if group.startswith(name) for index in topics[name].partitions]
        consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group})
        yield group, consumer.committed(partitions) if partitions else []
        consumer.close()


def share(bootstrap, topic, group, count, acknowledge_with):
    reported = []

    def report(acknowledged, error):
        for partition, offsets in acknowledged.items():
            for offset in offsets:
                print(partition.partition, offset, error or "ok")
            reported.extend(offsets)

    with confluent_kafka.ShareConsumer({"bootstrap.servers": bootstrap, "group.id": group}) as consumer:
        consumer.set_acknowledgement_commit_callback(report)
        consumer.subscribe([topic])
        while len(reported) < int(count):
            if len(consumer.poll(0.2)) > 0 and acknowledge_with == "commit":
                results = consumer.commit_sync()
                assert set(results.values()) == {None}, results


{"produce": produce, "consume": consume, "groups": groups, "share": share}[sys.argv[1]](*sys.argv[2:])

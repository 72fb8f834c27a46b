"""The steps of ../steps.ts with kafka-python."""

import sys

import kafka


def produce(bootstrap, topic, partitions, count):
    producer = kafka.KafkaProducer(bootstrap_servers=bootstrap.split(","), acks="all")
    futures = [producer.send(topic, key=b"key-%d" % i, value=b"value-%d" % i, partition=i % int(partitions)) for i in range(int(count))]
    for future in futures:
        future.get()
    producer.close()


def consume(bootstrap, topic, group, count):
    consumer = kafka.KafkaConsumer(
        topic, bootstrap_servers=bootstrap.split(","), group_id=group, auto_offset_reset="earliest", enable_auto_commit=False
    )
    for _ in range(int(count)):
        record = next(consumer)
        print(record.partition, record.offset, record.key.decode(), record.value.decode())
    consumer.commit()
    consumer.close()


def groups(bootstrap):
    admin = kafka.KafkaAdminClient(bootstrap_servers=bootstrap.split(","))
    # Version 3.0 renamed the methods.
    if hasattr(admin, "list_group_offsets"):
        offsets = admin.list_group_offsets([each["group_id"] for each in admin.list_groups()])
    else:
        offsets = {each[0]: admin.list_consumer_group_offsets(each[0]) for each in admin.list_consumer_groups()}
    for group, of_group in offsets.items():
        print(group)
        for partition, committed in of_group.items():
            print(group, partition.topic, partition.partition, committed.offset)
    admin.close()


{"produce": produce, "consume": consume, "groups": groups}[sys.argv[1]](*sys.argv[2:])

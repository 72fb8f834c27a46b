"""The serializers of confluent-kafka. It runs the commands of registry/commands.ts."""

import base64
import json
import sys
import traceback

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

bootstrap = sys.argv[1]
producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "reconnect.backoff.max.ms": 300, "log_level": 0})


def connect(command):
    return SchemaRegistryClient({"url": ",".join(command["urls"]), "max.retries": 0, "timeout": 60})


def message_class(description):
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(description["descriptors"])).file:
        pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(description["message"]))


def create_serializer(command):
    client = connect(command)
    config = {"schema.id.serializer": header_schema_id_serializer} if command["usesHeader"] else {}
    registers = not command.get("onlyLooksUp")
    config["auto.register.schemas"] = registers
    if command["format"] == "PROTOBUF":
        # The serializer registers or looks up the descriptors of the message and its imports by itself.
        message = message_class(command)
        serializer = ProtobufSerializer(message, client, config)
        return lambda value, context: serializer(json_format.ParseDict(value, message()), context)
    name = command["dependency"]["name"]
    dependency = Schema(command["dependency"]["text"], command["format"])
    if registers:
        client.register_schema(name, dependency)
    references = [SchemaReference(name, name, client.lookup_schema(name, dependency).version)]
    schema = Schema(command["schema"]["text"], command["format"], references)
    return AvroSerializer(client, schema, conf=config) if command["format"] == "AVRO" else JSONSerializer(schema, client, conf=config)


def create_deserializer(client, schema_type, message):
    if schema_type == "AVRO":
        return AvroDeserializer(client)
    if schema_type == "JSON":
        return JSONDeserializer(None, schema_registry_client=client)
    deserializer = ProtobufDeserializer(message_class(message), None, client)
    return lambda value, context: json_format.MessageToDict(deserializer(value, context))


def write(command):
    serialize = create_serializer(command)
    errors = []
    for key, value in command["values"].items():
        context = SerializationContext(command["topic"], MessageField.VALUE, [])
        payload = serialize(value, context)
        producer.produce(command["topic"], payload, key, headers=context.headers, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    for error in filter(None, errors):
        raise KafkaException(error)


def read(command):
    client = connect(command)
    deserializers = {topic: create_deserializer(client, schema_type, command["messages"][topic]) for topic, schema_type in command["formats"].items()}
    values = {topic: {} for topic in deserializers}
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "unused", "enable.auto.commit": False, "log_level": 0})
    try:
        topics = consumer.list_topics().topics
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for topic in values for partition in topics[topic].partitions])
        while any(len(found) < command["count"] for found in values.values()):
            record = consumer.poll()
            if record.error():
                raise KafkaException(record.error())
            context = SerializationContext(record.topic(), MessageField.VALUE, record.headers())
            values[record.topic()][record.key().decode()] = deserializers[record.topic()](record.value(), context)
        return values
    finally:
        consumer.close()


for line in sys.stdin:
    command = json.loads(line)
    try:
        response = {"result": write(command) if command["command"] == "write" else read(command)}
    except Exception as error:
        response = {"error": traceback.format_exc(), "status": getattr(error, "http_status_code", None)}
    print(json.dumps(response), flush=True)

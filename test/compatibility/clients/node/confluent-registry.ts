/** @confluentinc/schemaregistry. */
import type { Write } from '../registry/commands.ts';
import { requireInstalled, runRegistryProgram } from './registry-program.ts';

const confluent = requireInstalled('@confluentinc/schemaregistry');
const protobuf = requireInstalled('@bufbuild/protobuf');
const { FileDescriptorSetSchema } = requireInstalled('@bufbuild/protobuf/wkt');
const { VALUE } = confluent.SerdeType;
const classNames = { AVRO: 'Avro', JSON: 'Json', PROTOBUF: 'Protobuf' };
const connect = (baseURLs: readonly string[]) => new confluent.SchemaRegistryClient({ baseURLs, maxRetries: 0 });

/** The serializer registers or looks up the descriptors of the message and its imports by itself. */
function createProtobufSerializer({ urls, topic, descriptors, message, onlyLooksUp }: Write, config: object) {
  const files = protobuf.createFileRegistry(protobuf.fromBinary(FileDescriptorSetSchema, Buffer.from(descriptors!, 'base64')));
  const registry = protobuf.createMutableRegistry(files);
  const serializer = new confluent.ProtobufSerializer(connect(urls), VALUE, { ...config, autoRegisterSchemas: !onlyLooksUp, registry });
  return (value: object, headers: object) => serializer.serialize(topic, protobuf.fromJson(files.getMessage(message), value), headers);
}

await runRegistryProgram({
  async createSerializer(write) {
    const { urls, topic, format: schemaType, schema, dependency, onlyLooksUp } = write;
    const config = write.usesHeader ? { schemaIdSerializer: confluent.HeaderSchemaIdSerializer } : {};
    if (schemaType === 'PROTOBUF') return createProtobufSerializer(write, config);
    const client = connect(urls);
    const { name } = dependency;
    if (!onlyLooksUp) await client.register(name, { schemaType, schema: dependency.text });
    const references = [{ name, subject: name, version: await client.getVersion(name, { schemaType, schema: dependency.text }) }];
    const info = { schemaType, schema: schema.text, references };
    if (!onlyLooksUp) await client.register(`${topic}-value`, info);
    // These serializers accept no schema. With an id, they fetch its text, and look that up in the subject.
    const choice = onlyLooksUp ? { useSchemaId: await client.getId(`${topic}-value`, info) } : { useLatestVersion: true };
    const Serializer = confluent[`${classNames[schemaType]}Serializer`];
    const serializer = new Serializer(connect(urls), VALUE, { ...config, ...choice, autoRegisterSchemas: false, validate: true });
    return (value, headers) => serializer.serialize(topic, value, headers);
  },
  createDeserializer({ urls }, format) {
    const deserializer = new confluent[`${classNames[format]}Deserializer`](connect(urls), VALUE, { validate: true });
    return (topic, value, headers) => deserializer.deserialize(topic, value, headers);
  },
});

/**
 * The schema registry: Avro, Protobuf and JSON Schema, the state in the topic `_schemas`, and the codecs for records. Brokers import this
 * folder with `import()` on first use. The small files in model/ may be imported directly.
 */
export * from './codecs/schema-codecs.ts';
export { parseSchema, unknownSchema } from './formats.ts';
export * from './model/errors.ts';
export * from './model/format.ts';
export * from './model/limits.ts';
export * from './model/references.ts';
export * from './model/registry.ts';
export * from './model/subjects.ts';
export * from './model/wire.ts';
export { compareWithVersions, type EarlierVersion } from './registry/compatibility.ts';
export { isSameContent, tidyContent } from './registry/content.ts';
export { ifFound, isNotFound, listAllVersions, versionKey } from './registry/list-versions.ts';
export type { EncodedRecord } from './registry/records.ts';
export type { SchemaLog, SchemaLogReader, SchemasTopic } from './registry/schema-log.ts';
export { TopicRegistry } from './registry/topic-registry.ts';
export type { RemoteRegistryOptions } from './remote/registry-connection.ts';
export { RemoteRegistry } from './remote/remote-registry.ts';

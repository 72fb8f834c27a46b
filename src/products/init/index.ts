/** Init files: describe the topics, schemas, settings, users, ACLs and seed records that a cluster starts with, and create what is missing. */
export { applyDescription } from './apply.ts';
export { readCreateTopicsVariable } from './create-topics-variable.ts';
export {
  type AclOptions,
  type DescribedTopic,
  type Description,
  type InitOptions,
  mergeDescriptions,
  type SchemaOptions,
  type Schemas,
  type SeedRecord,
  type TopicOptions,
  type Topics,
  toTopicCreation,
} from './description.ts';
export { explainUnusedAccess, type ReadContext, readDescription, verifyDescription } from './read-description.ts';
export { readInitFile } from './read-file.ts';
export { initJsonSchema, suggestName } from './schema.ts';
export {
  describeInvalidSchema,
  ImportError,
  inDependencyOrder,
  inferSchemaType,
  type LocalReference,
  type LocalSchema,
  resolveImports,
  resolveLocalSchema,
  toSchemaRequest,
} from './schemas/local-schema.ts';
export { InitError } from './source.ts';

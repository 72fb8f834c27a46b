/** Init files: describe the topics, settings, users, ACLs and seed records that a cluster starts with, and create what is missing. */
export { applyDescription } from './apply.ts';
export { readCreateTopicsVariable } from './create-topics-variable.ts';
export {
  type AclOptions,
  type DescribedTopic,
  type Description,
  type InitOptions,
  mergeDescriptions,
  type SeedRecord,
  type TopicOptions,
  type Topics,
  toTopicCreation,
} from './description.ts';
export { explainUnusedAccess, type ReadContext, readDescription } from './read-description.ts';
export { readInitFile } from './read-file.ts';
export { initJsonSchema } from './schema.ts';
export { InitError } from './source.ts';

import { readConfig } from './read.ts';
import { isManagedByRegistry } from './registry-topic.ts';
import { strategyPackage, subjectNameStrategies } from './schema-configs.ts';

export type SubjectNameStrategy = (typeof subjectNameStrategies)[number];

/** Schema validation settings for either the keys or the values of a topic. */
export interface PartValidation {
  /** False if only the schema id is checked. */
  readonly checksPayload: boolean;
  readonly strategy: SubjectNameStrategy;
}

/** The schema validation settings of a topic. The field for keys or values is undefined if they are not validated. */
export interface SchemaValidation {
  readonly key: PartValidation | undefined;
  readonly value: PartValidation | undefined;
  readonly action: 'reject' | 'log';
}

const configNames = {
  key: { id: 'confluent.key.schema.validation', payload: 'key.payload.validation', strategy: 'confluent.key.subject.name.strategy' },
  value: {
    id: 'confluent.value.schema.validation',
    payload: 'value.payload.validation',
    strategy: 'confluent.value.subject.name.strategy',
  },
} as const;

/** Parses the configs that are set for a topic. Returns undefined if the topic validates neither keys nor values. */
export function readSchemaValidation(configs: ReadonlyMap<string, string>): SchemaValidation | undefined {
  const key = readPart(configs, 'key');
  const value = readPart(configs, 'value');
  // Never validate the registry's own topic, or the registry could not write to it.
  if ((key === undefined && value === undefined) || isManagedByRegistry(configs)) return undefined;
  return { key, value, action: readConfig('topic', configs, 'schema.validation.action') };
}

function readPart(configs: ReadonlyMap<string, string>, part: 'key' | 'value'): PartValidation | undefined {
  const names = configNames[part];
  const checksPayload = readConfig('topic', configs, names.payload);
  if (!checksPayload && !readConfig('topic', configs, names.id)) return undefined;
  const given = readConfig('topic', configs, names.strategy).replace(strategyPackage, '');
  return { checksPayload, strategy: subjectNameStrategies.find((name) => name === given) ?? 'TopicNameStrategy' };
}

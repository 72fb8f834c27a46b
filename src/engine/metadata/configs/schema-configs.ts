import { defineConfig, indexByName, oneOf } from './definition.ts';

/** Java package of the subject name strategies. Confluent's configs identify a strategy by its Java class. */
export const strategyPackage = 'io.confluent.kafka.serializers.subject.';
export const subjectNameStrategies = ['TopicNameStrategy', 'RecordNameStrategy', 'TopicRecordNameStrategy'] as const;

function validationConfigsOf<Part extends 'key' | 'value'>(part: Part) {
  return [
    defineConfig(
      `confluent.${part}.schema.validation`,
      'boolean',
      false,
      `Whether the ${part} of each record must have the id of a schema that is registered under the subject of the topic.`,
    ),
    defineConfig(
      `confluent.${part}.subject.name.strategy`,
      'string',
      `${strategyPackage}TopicNameStrategy`,
      `The subject for the validation of ${part}s. TopicNameStrategy: TOPIC-${part}. RecordNameStrategy: the full name of the record type. TopicRecordNameStrategy: TOPIC-FULLNAME. The Java package is optional.`,
      { rule: oneOf(...subjectNameStrategies, ...subjectNameStrategies.map((name) => strategyPackage + name)) },
    ),
    defineConfig(
      `${part}.payload.validation`,
      'boolean',
      false,
      `Whether the ${part} of each record must match its schema. Includes the check of confluent.${part}.schema.validation.`,
    ),
  ];
}

export const schemaDefinitions = [
  ...validationConfigsOf('key'),
  ...validationConfigsOf('value'),
  defineConfig(
    'confluent.schema.validation.context.name',
    'string',
    'default',
    'The schema context of the topic, such as .prod. Validation, encoding and decoding look up ids only there. Changing it changes the meaning of stored records.',
    { rule: { text: 'the name of a context', accepts: (value) => /^:?\.?[^:\s]{0,200}:?$/.test(String(value)) } },
  ),
  defineConfig(
    'schema.validation.action',
    'string',
    'reject',
    'reject: a batch with a record that fails schema validation is rejected. log: the batch is appended, and the broker counts and logs the record.',
    { rule: oneOf('reject', 'log') },
  ),
  defineConfig(
    'schema.registry.managed',
    'boolean',
    false,
    'Whether the built-in schema registry writes to this topic. The registry sets it. While it is true, the topic cannot be deleted, get more partitions, or have another cleanup.policy than compact.',
    { privateTo: 'admin' },
  ),
];

/** The topic configs of the schema registry. Apache Kafka has none of them, so DescribeConfigs returns them only while they are set. */
export const schemaConfigs = indexByName(schemaDefinitions);

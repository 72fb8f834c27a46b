import { readSchemaValidation } from '#metadata';
import { defineCounter } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const invalidRecords = defineCounter(
  'kafkalite_schema_invalid_records_total',
  'broker',
  ['topic'],
  'Produced records that failed schema validation. With schema.validation.action=log, they were still appended.',
);
const uncheckedBatches = defineCounter(
  'kafkalite_schema_unchecked_batches_total',
  'broker',
  ['topic'],
  'Produced batches that could not be validated, usually because the schema registry was unavailable.',
);

/** Counters for the topics with schema validation. */
export function schemaValidationCollector(): Collector {
  return { title: 'Schema validation', metrics: [invalidRecords, uncheckedBatches], collect };
}

function collect({ telemetry: { services }, samples }: ScrapeContext): void {
  const { configs } = services.image;
  for (const [topic, traffic] of services.partitions.traffic) {
    if (readSchemaValidation(configs.of('topic', topic)) === undefined) continue;
    samples.set(invalidRecords, traffic.schemaInvalidRecords, topic);
    samples.set(uncheckedBatches, traffic.schemaUncheckedBatches, topic);
  }
}

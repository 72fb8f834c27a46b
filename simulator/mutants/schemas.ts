import { PartitionWriter } from '#client';
import type { RegistryRecord } from '../../src/base/schemas/registry/records.ts';
import { RegistryState } from '../../src/base/schemas/registry/state.ts';
import { SchemasTopicLog } from '../../src/engine/broker/services/schemas/schemas-topic.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

export const schemasMutants: Readonly<Record<string, Mutant>> = {
  'append-without-condition': {
    breaks: 'the registry appends its decision even if another broker was faster',
    plant() {
      replaceMethod(
        PartitionWriter.prototype,
        'write',
        (write) =>
          function (this: PartitionWriter, records: unknown) {
            return write.call(this, records);
          },
      );
    },
  },
  'highest-id-forgotten': {
    breaks: 'the registry knows only the ids that compaction has left',
    plant() {
      replaceMethod(
        RegistryState.prototype,
        'apply',
        (apply) =>
          function (this: RegistryState, record: RegistryRecord, isForeign: boolean) {
            return record.type !== 'HIGHEST_ID' && apply.call(this, record, isForeign);
          },
      );
    },
  },
  'stale-broker-answers': {
    breaks: 'a broker without a session says that a schema does not exist',
    plant() {
      replaceMethod(SchemasTopicLog.prototype, 'hasSession', () => () => true);
    },
  },
};

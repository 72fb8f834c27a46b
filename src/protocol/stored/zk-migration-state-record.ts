import { defineMessage, int8 } from '../schema/index.ts';

/** State of a migration from ZooKeeper to KRaft. This record is defined only so that old metadata logs can be read. */
export const zkMigrationStateRecord = defineMessage({
  name: 'ZkMigrationStateRecord',
  apiKey: 21,
  versions: '0',
  flexible: '0+',
  fields: { zkMigrationState: int8() },
});

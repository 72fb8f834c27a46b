import { defineMessage, int16, int64 } from '../schema/index.ts';

/** First record of a snapshot of the metadata log. */
export const snapshotHeaderRecord = defineMessage({
  name: 'SnapshotHeaderRecord',
  versions: '0',
  flexible: '0+',
  fields: {
    version: int16(),
    /** Timestamp of the last record of the metadata log that the snapshot includes. */
    lastContainedLogTimestamp: int64(),
  },
});

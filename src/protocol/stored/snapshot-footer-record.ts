import { defineMessage, int16 } from '../schema/index.ts';

/** Last record of a snapshot of the metadata log. Without it, the snapshot is incomplete. */
export const snapshotFooterRecord = defineMessage({
  name: 'SnapshotFooterRecord',
  versions: '0',
  flexible: '0+',
  fields: { version: int16() },
});

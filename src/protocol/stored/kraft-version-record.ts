import { defineMessage, int16 } from '../schema/index.ts';

/**
 * Control record with the finalized kraft.version. From version 1 on, voters can be added and removed, and the metadata log contains the
 * voter set.
 */
export const kRaftVersionRecord = defineMessage({
  name: 'KRaftVersionRecord',
  versions: '0',
  flexible: '0+',
  fields: { version: int16(), kRaftVersion: int16() },
});

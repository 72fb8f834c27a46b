import { votersRecordExtensions } from '../extensions/tagged-fields.ts';
import { array, type DecodedOf, defineMessage, type InputOf, int16, int32, string, struct, uint16, uuid } from '../schema/index.ts';

const voter = () => ({
  voterId: int32(),
  voterDirectoryId: uuid(),
  endpoints: array({ name: string(), host: string(), port: uint16() }),
  kRaftVersionFeature: struct({ minSupportedVersion: int16(), maxSupportedVersion: int16() }),
});

/** Control record with all voters of the metadata quorum (KIP-853). */
export const votersRecord = defineMessage({
  name: 'VotersRecord',
  versions: '0',
  flexible: '0+',
  fields: {
    version: int16(),
    voters: array(voter()),
    ...votersRecordExtensions(voter()),
  },
});

export type VotersRecord = DecodedOf<typeof votersRecord>;
export type VotersRecordInput = InputOf<typeof votersRecord>;

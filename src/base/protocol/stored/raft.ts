import { votersRecordExtensions } from '../extensions/tagged-fields.ts';
import { array, type DecodedOf, defineMessage, type InputOf, int16, int32, int64, string, struct, uint16, uuid } from '../schema/index.ts';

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

const voter = { voterId: int32(), voterDirectoryId: uuid({ versions: '1+' }) };

/** Control record that a new leader of the metadata quorum appends first in its epoch. */
export const leaderChangeMessage = defineMessage({
  name: 'LeaderChangeMessage',
  versions: '0-1',
  flexible: '0+',
  fields: {
    version: int16(),
    leaderId: int32(),
    voters: array(voter),
    /** The voters that voted for this leader. */
    grantingVoters: array(voter),
  },
});

/** Last record of a snapshot of the metadata log. Without it, the snapshot is incomplete. */
export const snapshotFooterRecord = defineMessage({
  name: 'SnapshotFooterRecord',
  versions: '0',
  flexible: '0+',
  fields: { version: int16() },
});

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

const voterWithEndpoints = () => ({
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
    voters: array(voterWithEndpoints()),
    ...votersRecordExtensions(voterWithEndpoints()),
  },
});

export type VotersRecord = DecodedOf<typeof votersRecord>;
export type VotersRecordInput = InputOf<typeof votersRecord>;

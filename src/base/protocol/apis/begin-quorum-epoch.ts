import { array, defineApi, errorCode, int32, type RequestOf, type ResponseInput, string, uint16, uuid } from '../schema/index.ts';

/** BeginQuorumEpoch: informs the voters of the metadata quorum about the new leader. Sent by that leader. */
export const beginQuorumEpoch = defineApi({
  key: 53,
  name: 'BeginQuorumEpoch',
  versions: '0-1',
  flexible: '1+',
  listeners: ['controller'],
  request: {
    clusterId: string('identifier', { nullable: '0+', default: null }),
    voterId: int32({ versions: '1+', default: -1, ignorable: true }),
    topics: array({
      topicName: string('topicName'),
      partitions: array({
        partitionIndex: int32(),
        voterDirectoryId: uuid({ versions: '1+', ignorable: true }),
        leaderId: int32(),
        leaderEpoch: int32(),
      }),
    }),
    leaderEndpoints: array({ name: string('identifier'), host: string('identifier'), port: uint16() }, { versions: '1+', ignorable: true }),
  },
  response: {
    errorCode: errorCode(),
    topics: array({
      topicName: string(),
      partitions: array({
        partitionIndex: int32(),
        errorCode: errorCode(),
        leaderId: int32(),
        leaderEpoch: int32(),
      }),
    }),
    nodeEndpoints: array({ nodeId: int32(), host: string(), port: uint16() }, { versions: '1+', tag: 0 }),
  },
});

export type BeginQuorumEpochRequest = RequestOf<typeof beginQuorumEpoch>;
export type BeginQuorumEpochResponseInput = ResponseInput<typeof beginQuorumEpoch>;

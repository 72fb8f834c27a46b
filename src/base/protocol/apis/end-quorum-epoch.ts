import { array, defineApi, errorCode, int32, type RequestOf, type ResponseInput, string, uint16, uuid } from '../schema/index.ts';

/**
 * EndQuorumEpoch: informs the voters that the leader of the metadata quorum resigns. The request lists the voters that should start an
 * election first.
 */
export const endQuorumEpoch = defineApi({
  key: 54,
  name: 'EndQuorumEpoch',
  versions: '0-1',
  flexible: '1+',
  listeners: ['controller'],
  request: {
    clusterId: string('identifier', { nullable: '0+', default: null }),
    topics: array({
      topicName: string('topicName'),
      partitions: array({
        partitionIndex: int32(),
        leaderId: int32(),
        leaderEpoch: int32(),
        preferredSuccessors: array(int32(), { versions: '0', ignorable: true }),
        preferredCandidates: array({ candidateId: int32(), candidateDirectoryId: uuid() }, { versions: '1+', ignorable: true }),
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

export type EndQuorumEpochRequest = RequestOf<typeof endQuorumEpoch>;
export type EndQuorumEpochResponseInput = ResponseInput<typeof endQuorumEpoch>;

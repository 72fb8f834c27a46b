import { array, defineApi, errorCode, int8, int32, type RequestOf, type ResponseInput, string } from '../schema/index.ts';

/**
 * ElectLeaders: elects the preferred replicas of partitions as leaders. An unclean election may instead elect replicas that are not in the
 * ISR.
 */
export const electLeaders = defineApi({
  key: 43,
  name: 'ElectLeaders',
  versions: '0-2',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: {
    /** Election type: 0 preferred replica, 1 unclean. */
    electionType: int8({ versions: '1+' }),
    topicPartitions: array(
      { topic: string('topicName'), partitions: array(int32(), { unique: true }) },
      { nullable: '0+', unique: ['topic'] },
    ),
    timeoutMs: int32({ default: 60000 }),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode({ versions: '1+' }),
    replicaElectionResults: array({
      topic: string(),
      partitionResult: array({
        partitionId: int32(),
        errorCode: errorCode(),
        errorMessage: string({ nullable: '0+' }),
      }),
    }),
  },
});

export type ElectLeadersRequest = RequestOf<typeof electLeaders>;
export type ElectLeadersResponseInput = ResponseInput<typeof electLeaders>;

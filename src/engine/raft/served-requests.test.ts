import { expect, test } from 'vitest';
import { zeroUuid } from '#protocol';
import { metadataTopicName } from './metadata-log.ts';
import { readAddVoterRequest, readBeginQuorumEpochRequest, readUpdateVoterRequest } from './served-requests.ts';

const topics = [
  {
    topicName: metadataTopicName,
    partitions: [{ partitionIndex: 0, voterDirectoryId: zeroUuid, leaderId: 1, leaderEpoch: 5 }],
  },
];
const voter = { clusterId: null, voterId: 1, voterDirectoryId: zeroUuid };
const kRaftVersionFeature = { minSupportedVersion: 0, maxSupportedVersion: 1 };

test.each([
  { host: 'a\0b', port: 9092, fault: 'the host "a\\u0000b" is not valid' },
  { host: '', port: 9092, fault: 'the host "" is not valid' },
  { host: 'localhost', port: 0, fault: 'the port 0 is not valid' },
])('a request that names the voter address $host:$port is rejected', ({ host, port, fault }) => {
  const listeners = [{ name: 'CONTROLLER', host, port }];

  expect(() => readBeginQuorumEpochRequest({ clusterId: null, voterId: 1, topics, leaderEndpoints: listeners })).toThrow(fault);
  expect(() => readAddVoterRequest({ ...voter, listeners, timeoutMs: 1, ackWhenCommitted: true })).toThrow(fault);
  expect(() => readUpdateVoterRequest({ ...voter, listeners, currentLeaderEpoch: 5, kRaftVersionFeature })).toThrow(fault);
});

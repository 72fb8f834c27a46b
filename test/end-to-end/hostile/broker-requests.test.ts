import { afterAll, beforeAll, expect, test } from 'vitest';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import { type Api, type ErrorName, type RequestInput, zeroUuid } from '#protocol';
import { assignReplicasToDirs } from '#protocol/apis/assign-replicas-to-dirs.ts';
import { beginQuorumEpoch } from '#protocol/apis/begin-quorum-epoch.ts';
import { brokerHeartbeat } from '#protocol/apis/broker-heartbeat.ts';
import { fetch as fetchApi } from '#protocol/apis/fetch.ts';
import { vote } from '#protocol/apis/vote.ts';
import { BrokerClient } from '#transport';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';

let cluster: BrokersInProcess;
/** A client that sends the client id of broker 2. */
const client = new BrokerClient({ network: new NodeNetwork(), clock: new NodeClock(), log: silentLogger, clientId: 'broker-2' });

beforeAll(async () => {
  cluster = await BrokersInProcess.start(3);
});
afterAll(async () => {
  client.close();
  await cluster?.[Symbol.asyncDispose]();
});

const topicName = '__cluster_metadata';
const request = <A extends Api>(api: A, body: RequestInput<A>) => ({ name: api.name, api, body });

test.each([
  request(vote, {
    clusterId: null,
    topics: [
      {
        topicName,
        partitions: [
          { partitionIndex: 0, replicaEpoch: 1000, replicaId: 2, replicaDirectoryId: zeroUuid, lastOffsetEpoch: 1000, lastOffset: 1n },
        ],
      },
    ],
  }),
  request(beginQuorumEpoch, {
    clusterId: null,
    topics: [{ topicName, partitions: [{ partitionIndex: 0, leaderId: 2, leaderEpoch: 1000 }] }],
    leaderEndpoints: [{ name: 'CONTROLLER', host: '127.0.0.1', port: 1 }],
  }),
  request(brokerHeartbeat, { brokerId: 2, brokerEpoch: 1n, currentMetadataOffset: 1n, wantFence: true, wantShutDown: true }),
  request(assignReplicasToDirs, { brokerId: 2, brokerEpoch: 1n, directories: [] }),
  request(fetchApi, { replicaState: { replicaId: 2, replicaEpoch: 1n }, maxWaitMs: 0, minBytes: 0, topics: [], forgottenTopicsData: [] }),
])('every broker rejects a client that impersonates a broker and sends $name', async ({ api, body }) => {
  const errors = cluster.brokers.map(async ({ port }) => {
    const response = await client.send({ host: 'localhost', port }, api, body as never);
    return (response as { errorCode: ErrorName }).errorCode;
  });

  expect(await Promise.all(errors)).toEqual(Array(3).fill('CLUSTER_AUTHORIZATION_FAILED'));
});

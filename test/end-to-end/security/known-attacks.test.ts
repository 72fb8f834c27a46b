/** Attacks on authorization that were possible in Apache Kafka or in other products. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type Api,
  aclOperationCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  buildRecordBatch,
  decodeResponse,
  encodeRequest,
  type RequestInput,
  type ResponseOf,
} from '#protocol';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { envelope } from '#protocol/apis/envelope.ts';
import { fetch as fetchApi } from '#protocol/apis/fetch.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { produce } from '#protocol/apis/produce.ts';
import { brokerPrincipal } from '#transport';
import { RawConnection } from '../../support/raw-connection.ts';
import { DenyAllCluster } from './deny-all-cluster.ts';

let denyAll: DenyAllCluster;
beforeAll(async () => {
  denyAll = await DenyAllCluster.start(1);
}, 60_000);
afterAll(async () => {
  await denyAll?.[Symbol.asyncDispose]();
});

async function ask<A extends Api>(api: A, version: number, request: RequestInput<A>): Promise<ResponseOf<A>> {
  const connection = await RawConnection.open(denyAll.brokers.brokers[0]!.port);
  try {
    connection.send(...encodeRequest(api, version, { correlationId: 1, clientId: 'broker-1' }, request));
    const frame = await connection.next();
    if (frame === 'closed') throw new Error('the broker closed the connection');
    return decodeResponse(api, version, frame).response;
  } finally {
    connection.close();
  }
}

test('a client that poses as a follower gets no records and changes no replication state (CVE-2018-1288)', async () => {
  const partitions = [{ partition: 0, currentLeaderEpoch: -1, fetchOffset: 1000n, partitionMaxBytes: 1000 }];
  const request = { replicaId: 1, maxWaitMs: 0, minBytes: 0, maxBytes: 1000, topics: [{ topic: 'hidden', partitions }] };

  const response = await ask(fetchApi, 11, request as never);

  expect([response.errorCode, response.responses]).toEqual(['CLUSTER_AUTHORIZATION_FAILED', []]);
  const { topics } = await denyAll.brokers.brokers[0]!.cluster.send('anyone', listOffsets, {
    replicaId: -1,
    isolationLevel: 0,
    topics: [{ name: 'hidden', partitions: [{ partitionIndex: 0, timestamp: -1n }] }],
  });
  expect(topics[0]!.partitions[0]).toMatchObject({ errorCode: 'NONE', offset: 0n });
});

test('a client cannot act as another user or as a broker with an Envelope', async () => {
  const requestPrincipal = Buffer.from([0, 0, ...Buffer.from(JSON.stringify(brokerPrincipal(1)))]);

  const response = await ask(envelope, 0, { requestData: Buffer.alloc(20), requestPrincipal, clientHostAddress: Buffer.alloc(4) });

  expect(response).toMatchObject({ errorCode: 'CLUSTER_AUTHORIZATION_FAILED', responseData: null });
});

test("the HTTP API acts with the client's permissions, not the broker's (CVE-2023-50976 of another product)", async () => {
  const body = JSON.stringify({ topic: 'hidden', partition: 0, message: 'm' });

  const response = await fetch(denyAll.brokers.url(0, '/produce'), { method: 'POST', body });

  expect([response.status, await response.json()]).toEqual([
    403,
    { error: 'User:ANONYMOUS is not authorized: the request needs WRITE on the topic.', code: 'TOPIC_AUTHORIZATION_FAILED' },
  ]);
});

test.each([null, '', 'of-another-user'])('transactional records with the transactional id %j are refused (CVE-2018-17196)', async (id) => {
  const writeTopic = {
    resourceType: aclResourceTypeCodes.topic,
    resourceName: 'hidden',
    principal: 'User:*',
    host: '*',
    operation: aclOperationCodes.write,
    permissionType: aclPermissionCodes.allow,
  };
  await denyAll.brokers.brokers[0]!.cluster.send('anyone', createAcls, { creations: [writeTopic] });
  const records = buildRecordBatch({
    records: [{ value: 'v' }],
    timestamp: 1,
    producerId: 1n,
    producerEpoch: 0,
    baseSequence: 0,
    isTransactional: true,
  });

  const response = await ask(produce, 9, {
    transactionalId: id,
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name: 'hidden', partitionData: [{ index: 0, records }] }],
  });

  expect(response.responses[0]!.partitionResponses[0]!.errorCode).toBe('TRANSACTIONAL_ID_AUTHORIZATION_FAILED');
});

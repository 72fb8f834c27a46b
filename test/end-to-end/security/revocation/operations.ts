/** All operations that can still write or deliver records after their client was authorized. */

import { request as httpRequest } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import type { Address } from '#platform';
import { type Api, buildRecordBatch, type RequestInput } from '#protocol';
import { fetch as fetchApi } from '#protocol/apis/fetch.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import type { BrokerClient } from '#transport';
import { accessByRegistryRoute } from '../access-table.ts';

/** A user, and the resources that an operation uses. */
export interface Client {
  /** The broker or gateway for HTTP. */
  readonly url: string;
  /** Undefined with a ticket. */
  readonly authorization: string | undefined;
  readonly ticket: string | undefined;
  readonly kafka: BrokerClient;
  readonly leader: Address;
  readonly topic: string;
  readonly topicId: string;
  readonly group: string;
  /** The value that the client writes after the revocation. */
  readonly value: string;
}

/** Completes a started operation. Returns its response as text, which starts with the status for HTTP. */
export type Finish = () => Promise<string>;

export interface Operation {
  readonly name: string;
  /** The id of a route in `/v1`, the method and path of another route, or the name of a Kafka API. */
  readonly covers: string;
  readonly uses: 'topic' | 'queue';
  /** `change` for operations that contain no records. */
  readonly effect: 'read' | 'write' | 'change';
  readonly isKafka?: true;
  readonly acceptsTickets?: true;
  start(client: Client): Promise<Finish>;
}

const waitMs = 30_000;
const [json, ndjson, events] = ['application/json', 'application/x-ndjson', 'text/event-stream'];

const reads = [
  { name: 'long poll', query: 'wait=30s', accept: json },
  { name: 'event stream', query: 'limit=1', accept: events },
  { name: 'NDJSON stream', query: 'limit=1', accept: ndjson },
  { name: 'search', query: 'limit=1&contains=secret&progress=true', accept: events },
];

export const operations: readonly Operation[] = [
  ...reads.map(
    ({ name, query, accept }): Operation => ({
      name,
      covers: 'readRecords',
      uses: 'topic',
      effect: 'read',
      acceptsTickets: true,
      start: (client) => send(client, 'GET', `/v1/topics/${client.topic}/records?from=earliest&${query}`, { accept }),
    }),
  ),
  {
    name: 'event stream of several topics',
    covers: 'readRecordsOfTopics',
    uses: 'topic',
    effect: 'read',
    acceptsTickets: true,
    start: (client) => send(client, 'GET', `/v1/records?topic=${client.topic}&from=earliest&limit=1`, { accept: events }),
  },
  {
    name: 'NDJSON upload',
    covers: 'writeRecords',
    uses: 'topic',
    effect: 'write',
    start: (client) =>
      send(client, 'POST', `/v1/topics/${client.topic}/records`, { 'content-type': ndjson }, [
        '{"value":"before"}\n',
        `{"value":"${client.value}"}\n`,
      ]),
  },
  ...[{}, { 'idempotency-key': 'first' }].map(
    (headers): Operation => ({
      name: `slow write with the headers ${JSON.stringify(headers)}`,
      covers: 'writeRecords',
      uses: 'topic',
      effect: 'write',
      start: (client) => sendSlowly(client, 'POST', `/v1/topics/${client.topic}/records`, { value: client.value }, headers),
    }),
  ),
  {
    name: 'slow write of a message',
    covers: 'POST /produce',
    uses: 'topic',
    effect: 'write',
    start: (client) => sendSlowly(client, 'POST', '/produce', { topic: client.topic, partition: 0, message: client.value }),
  },
  {
    name: 'claim',
    covers: 'claimRecords',
    uses: 'queue',
    effect: 'read',
    start: (client) => send(client, 'POST', `/v1/groups/${client.group}/claims?topic=${client.topic}&wait=30`),
  },
  ...[
    { covers: 'acknowledgeRecords', action: 'acknowledge', body: { type: 'accept' } },
    { covers: 'renewClaim', action: 'renew', body: {} },
  ].map(
    ({ covers, action, body }): Operation => ({
      name: `slow request to ${action} a claim`,
      covers,
      uses: 'queue',
      effect: 'change',
      async start(client) {
        const path = `/v1/groups/${client.group}/claims`;
        await (await sendSlowly(client, 'POST', `/v1/topics/${client.topic}/records`, { value: 'job' }))();
        const claimed = await (await send(client, 'POST', `${path}?topic=${client.topic}&wait=30`))();
        return sendSlowly(client, 'POST', `${path}/${action}`, { ...body, claim: /"claim":"(.*?)"/.exec(claimed)?.[1] ?? '' });
      },
    }),
  ),
  {
    name: 'Fetch that waits',
    covers: 'Fetch',
    uses: 'topic',
    effect: 'read',
    isKafka: true,
    async start(client) {
      const { topic, topicId } = client;
      const topics = [{ topic, topicId, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 100_000 }] }];
      const response = sendToLeader(client, fetchApi, { maxWaitMs: waitMs, minBytes: 1, topics, forgottenTopicsData: [] });
      return () => response;
    },
  },
  {
    name: 'ShareFetch that waits',
    covers: 'ShareFetch',
    uses: 'queue',
    effect: 'read',
    isKafka: true,
    async start(client) {
      const member = { groupId: client.group, memberId: 'member', shareSessionEpoch: 0 };
      const limits = { maxWaitMs: waitMs, minBytes: 1, maxRecords: 10, batchSize: 10 };
      const topics = [{ topicId: client.topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
      const response = sendToLeader(client, shareFetch, { ...member, ...limits, topics, forgottenTopicsData: [] });
      return () => response;
    },
  },
  {
    name: 'Produce on an open connection',
    covers: 'Produce',
    uses: 'topic',
    effect: 'write',
    isKafka: true,
    async start(client) {
      await sendToLeader(client, metadata, { topics: [] });
      const records = buildRecordBatch({ records: [{ value: Buffer.from(client.value) }], timestamp: Date.now() });
      const topicData = [{ name: client.topic, topicId: client.topicId, partitionData: [{ index: 0, records }] }];
      return () => sendToLeader(client, produce, { transactionalId: null, acks: -1, timeoutMs: waitMs, topicData });
    },
  },
];

/** Routes that wait only for a leader. A test cannot delay a real one, so src/products/http/security/live-caller.integration.test.ts tests them. */
export const readsThatWaitForLeader: readonly string[] = ['GET /consume', 'readRecord'];

/** These APIs need ALTER on the cluster, which the users here lack. src/engine/broker/apis/produce/restore-records.test.ts tests their access. */
export const writesOfAdmins: readonly string[] = ['RestoreRecords'];

/** Routes and Kafka APIs without records in their requests and responses. Some of them wait, such as JoinGroup. */
export const withoutRecords: readonly string[] = [
  ...Object.keys(accessByRegistryRoute),
  ...`GET /, POST /create-topic, GET /list-topics, GET /metadata, GET /healthz, GET /readyz, GET /metrics,
    GET /readyz/caught-up, GET /readyz/safe-to-stop, GET /openapi.json, GET /docs, GET /docs/errors, GET /console, GET /console/{path}`.split(
    /,\s+/,
  ),
  'getHealth',
  'getHistory',
  'getBackup',
  ...`getServer getCluster listBrokers getBroker getBrokerMetrics listClients listEvents listFaults injectFaults listTopics createTopic
    getTopic updateTopic deleteTopic listPartitions deleteRecords listTopicGroups getTopicConfig updateTopicConfig getGroupConfig
    checkBrokerConfig checkClusterConfig checkGroupConfig checkTopicConfig
    updateGroupConfig getBrokerConfig updateBrokerConfig getClusterConfig updateClusterConfig decodeData listGroups getGroup
    deleteGroup getGroupOffsets commitGroupOffsets resetGroupOffsets deleteGroupOffsets listUsers setUser deleteUser listAcls createAcls
    deleteAcls listQuotas updateQuotas createTicket getGoals retireBroker cancelRetirement balanceCluster cancelBalance
    listTransactions getTransaction abortTransaction findHangingTransactions abortHangingTransaction
    changeReplicationFactor cancelReplicationFactorChange getSchemaExample getRegistry resendDeadLetters copyRecords takeOverRegistry`.split(
    /\s+/,
  ),
  ...`ListOffsets Metadata OffsetCommit OffsetFetch FindCoordinator JoinGroup Heartbeat LeaveGroup SyncGroup DescribeGroups ListGroups
    SaslHandshake ApiVersions DeleteRecords InitProducerId OffsetForLeaderEpoch AddPartitionsToTxn AddOffsetsToTxn EndTxn WriteTxnMarkers
    TxnOffsetCommit DescribeAcls DescribeConfigs AlterReplicaLogDirs DescribeLogDirs SaslAuthenticate CreateDelegationToken
    RenewDelegationToken ExpireDelegationToken DescribeDelegationToken DeleteGroups OffsetDelete DescribeClientQuotas
    DescribeUserScramCredentials DescribeCluster DescribeProducers DescribeTransactions ListTransactions ConsumerGroupHeartbeat
    ConsumerGroupDescribe GetTelemetrySubscriptions PushTelemetry ListConfigResources DescribeTopicPartitions ShareGroupHeartbeat
    ShareGroupDescribe ShareAcknowledge StreamsGroupHeartbeat StreamsGroupDescribe DescribeShareGroupOffsets AlterShareGroupOffsets
    DeleteShareGroupOffsets StreamsGroupTopologyDescriptionUpdate AlterCertificates DescribeCertificates IssueCertificate
    DescribeReplicas SalvageReplica GiveUpRange DescribeGroupHistory DescribeHealth`.split(/\s+/),
];

/** Starts an HTTP request. The second part of its body is sent when the operation is finished. */
async function send(
  { url, authorization, ticket }: Client,
  method: string,
  path: string,
  headers: Readonly<Record<string, string | undefined>> = {},
  body?: readonly [string, string],
): Promise<Finish> {
  const request = httpRequest(`${url}${path}${ticket === undefined ? '' : `&ticket=${ticket}`}`, {
    method,
    agent: false,
    headers: { ...headers, ...(authorization !== undefined && { authorization }) },
  });
  const response = new Promise<string>((resolve, reject) => {
    request.on('error', reject).on('response', (message) => {
      resolve(readText(message).then((text) => `"status":${message.statusCode} ${text}`));
    });
  }).catch(String);
  if (body === undefined) request.end();
  else request.write(body[0]);
  return () => {
    if (body !== undefined) request.end(body[1]);
    return response;
  };
}

/** Starts a request whose JSON body lacks its last byte. */
function sendSlowly(client: Client, method: string, path: string, body: unknown, headers = {}): Promise<Finish> {
  const text = JSON.stringify(body);
  return send(client, method, path, { 'content-type': json, 'content-length': String(text.length), ...headers }, [
    text.slice(0, -1),
    text.slice(-1),
  ]);
}

/** Returns the response with its records as text, or the error. */
function sendToLeader<A extends Api>({ kafka, leader }: Client, api: A, request: RequestInput<A>): Promise<string> {
  const replace = (_: string, value: { type?: string; data: number[] } | bigint | null) =>
    typeof value === 'bigint' ? String(value) : value?.type === 'Buffer' ? Buffer.from(value.data).toString() : value;
  return kafka.send(leader, api, request, { timeoutMs: 2 * waitMs }).then((response) => JSON.stringify(response, replace), String);
}

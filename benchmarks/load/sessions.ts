/** The sessions of the load generator. They use the API versions of kafkajs, which every supported broker serves. */

import { randomBytes } from 'node:crypto';
import { newIdentity, type RemoteCluster, withRetry } from '#client';
import { sendToCoordinator } from '#client/coordinator.ts';
import type { Address } from '#platform';
import { buildRecordBatch, type Codec, crc32c, decodeResponse, type ErrorName, KafkaError } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { joinGroup } from '#protocol/apis/join-group.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { produce } from '#protocol/apis/produce.ts';
import { syncGroup } from '#protocol/apis/sync-group.ts';
import { batchLengthOverhead, layout } from '#protocol/records/layout.ts';
import { jsonRecord } from '../json-record.ts';
import { prepareRequest, type Session } from './generator.ts';

const versions = { produce: 7, fetch: 11, offsetCommit: 5, heartbeat: 3 };
const recordBytes = 100;

/** Partitions of one topic that have the same leader. */
export interface LedPartitions {
  readonly address: Address;
  readonly topic: string;
  readonly partitions: readonly number[];
}

export interface ProducerShape {
  readonly inFlight: number;
  /** Batches per request, each for another partition. */
  readonly batches: number;
  /** Records per batch. */
  readonly records: number;
  /** Default: -1, which means all. */
  readonly acks?: 1 | -1;
  readonly isIdempotent?: boolean;
  /** The size of a JSON record. By default, a record has 100 random bytes. */
  readonly jsonBytes?: number;
  readonly compression?: Codec;
}

function expectNoError(errorCode: ErrorName): void {
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, `a response contains the error ${errorCode}`);
}

/** Produces to the partitions in turn. @param first index of the first request, so that producers do not move in step */
export async function producerSession(
  cluster: RemoteCluster,
  { address, topic, partitions }: LedPartitions,
  { inFlight, batches, records, acks = -1, isIdempotent, jsonBytes, compression = 'none' }: ProducerShape,
  first: number,
): Promise<Session> {
  const timestamp = BigInt(Date.now());
  const newValue = (seed: number) => (jsonBytes === undefined ? randomBytes(recordBytes) : Buffer.from(jsonRecord(seed, jsonBytes)));
  const template = buildRecordBatch({
    compression,
    records: Array.from({ length: records }, (_, seed) => ({ value: newValue(seed), timestamp })),
  });
  if (isIdempotent) {
    const { producerId, producerEpoch } = await newIdentity(cluster);
    template.writeBigInt64BE(producerId, layout.producerId);
    template.writeInt16BE(producerEpoch, layout.producerEpoch);
  }
  const batchCount = Math.min(batches, partitions.length);
  const requestsPerCycle = partitions.length % batchCount === 0 ? partitions.length / batchCount : partitions.length;
  // The ring is at least as long as the requests in flight, so that a request is never patched while it is being sent.
  const ringLength = requestsPerCycle * Math.ceil(inFlight / requestsPerCycle);
  const ring = Array.from({ length: ringLength }, (_, position) => {
    const indexes = Array.from({ length: batchCount }, (_, batch) => partitions[(position * batchCount + batch) % partitions.length]!);
    const topicData = [{ name: topic, partitionData: indexes.map((index) => ({ index, records: template })) }];
    const request = prepareRequest(produce, versions.produce, { acks, timeoutMs: 30_000, topicData });
    let end = 0;
    const parts = indexes.map((index) => {
      end = request.indexOf(template, end) + template.length;
      return { index, batch: request.subarray(end - template.length, end) };
    });
    return { request, parts };
  });
  const sequences = new Int32Array(Math.max(...partitions) + 1);
  let position = first;
  return {
    address,
    inFlight,
    next() {
      const { request, parts } = ring[position++ % ringLength]!;
      if (!isIdempotent) return request;
      for (const { index, batch } of parts) {
        batch.writeInt32BE(sequences[index]!, layout.baseSequence);
        batch.writeUInt32BE(crc32c(batch, layout.attributes), layout.crc);
        sequences[index]! += records;
      }
      return request;
    },
    check(frame, totals) {
      const { partitionResponses } = decodeResponse(produce, versions.produce, frame).response.responses[0]!;
      for (const { errorCode } of partitionResponses) expectNoError(errorCode);
      totals.operations++;
      totals.bytes += partitionResponses.length * template.length;
    },
  };
}

/**
 * Reads one partition from offset 0. Each delivered record counts as an operation.
 * @param part `tail` follows the log. `older half` reads the first half again and again, which a broker no longer has in its own cache.
 */
export function consumerSession(address: Address, topic: string, partition: number, part: 'tail' | 'older half'): Session {
  const placeholder = Buffer.from('<offset>');
  const partitions = [{ partition, fetchOffset: placeholder.readBigInt64BE(), partitionMaxBytes: 1024 * 1024 }];
  const request = prepareRequest(fetch, versions.fetch, { maxWaitMs: 500, minBytes: 1, topics: [{ topic, partitions }] });
  const offsetPosition = request.lastIndexOf(placeholder);
  let offset = 0n;
  return {
    address,
    inFlight: 1,
    next() {
      request.writeBigInt64BE(offset, offsetPosition);
      return request;
    },
    check(frame, totals) {
      const { response } = decodeResponse(fetch, versions.fetch, frame);
      expectNoError(response.errorCode);
      const { errorCode, records, highWatermark } = response.responses[0]!.partitions[0]!;
      expectNoError(errorCode);
      for (let start = 0; records !== null && start + layout.records <= records.length;) {
        const size = batchLengthOverhead + records.readInt32BE(start + layout.batchLength);
        if (start + size > records.length) break; // A response may end with a partial batch.
        const count = records.readInt32BE(start + layout.recordCount);
        offset = records.readBigInt64BE(start) + BigInt(count);
        totals.operations += count;
        totals.bytes += size;
        start += size;
      }
      if (part === 'older half' && offset * 2n >= highWatermark) offset = 0n;
    },
  };
}

/** Joins a new classic group as its only member, and then sends heartbeats or commits the offset of one partition. */
export async function memberSession(cluster: RemoteCluster, topic: string, sends: 'heartbeats' | 'commits'): Promise<Session> {
  const { address, groupId, memberId, generationId } = await withRetry(cluster, 'read', () => joinNewGroup(cluster));
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: '' }] }];
  const request =
    sends === 'heartbeats'
      ? prepareRequest(heartbeat, versions.heartbeat, { groupId, memberId, generationId })
      : prepareRequest(offsetCommit, versions.offsetCommit, { groupId, memberId, generationIdOrMemberEpoch: generationId, topics });
  return {
    address,
    inFlight: 1,
    next: () => request,
    check(frame, totals) {
      if (sends === 'heartbeats') expectNoError(decodeResponse(heartbeat, versions.heartbeat, frame).response.errorCode);
      else expectNoError(decodeResponse(offsetCommit, versions.offsetCommit, frame).response.topics[0]!.partitions[0]!.errorCode);
      totals.operations++;
    },
  };
}

async function joinNewGroup(cluster: RemoteCluster) {
  const groupId = `load-${randomBytes(6).toString('hex')}`;
  const protocols = [{ name: 'load', metadata: Buffer.alloc(0) }];
  const join = { groupId, memberId: '', sessionTimeoutMs: 900_000, rebalanceTimeoutMs: 30_000, protocolType: 'load', protocols };
  // Version 3 assigns the member id without a second request. The channel keeps this join from waiting behind those of other groups.
  const options = { maxVersion: 3, channel: groupId };
  const { response, coordinator } = await sendToCoordinator(cluster, groupId, joinGroup, join, (each) => each, options);
  expectNoError(response.errorCode);
  const member = { groupId, memberId: response.memberId, generationId: response.generationId };
  const assignments = [{ memberId: member.memberId, assignment: Buffer.alloc(0) }];
  expectNoError((await cluster.send(coordinator, syncGroup, { ...member, assignments }, options)).errorCode);
  return { ...member, address: cluster.addressOf(coordinator)! };
}

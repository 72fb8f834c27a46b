/** A member of a consumer group. It has its own thread, so that the load generator does not delay its measurements. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { type Address, nodePlatform } from '#platform';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { plainClient } from '#security';
import { BrokerClient } from '#transport';

export interface Member {
  readonly address: Address;
  readonly pid: number;
  readonly groupId: string;
}

/** The response to each message. It covers the time since the previous one. */
export interface Waits {
  heartbeats: number;
  maxCpuMs: number;
  maxElapsedMs: number;
}

const { address, pid, groupId } = workerData as Member;
const client = new BrokerClient({
  ...nodePlatform(),
  clientId: 'member',
  requestTimeoutMs: 60_000,
  sasl: plainClient('limited', 'secret'),
});
const readMainThreadCpuMs = () => Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8'), 10) / 1e6;
/** How long this thread has waited for a core. */
const readOwnDelayMs = () => Number(readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ')[1]) / 1e6;
const member = { groupId, memberId: 'member' };

async function join(): Promise<number> {
  for (;;) {
    const request = { ...member, memberEpoch: 0, rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['fuzz-1'], topicPartitions: [] };
    const { errorCode, memberEpoch } = await client.send(address, consumerGroupHeartbeat, request);
    if (errorCode === 'NONE') return memberEpoch;
    assert.equal(errorCode, 'COORDINATOR_LOAD_IN_PROGRESS');
    await sleep(100);
  }
}

let memberEpoch = await join();
let waits: Waits = { heartbeats: 0, maxCpuMs: 0, maxElapsedMs: 0 };
let isAsked = false;
parentPort!.on('message', () => (isAsked = true));
for (;;) {
  const [delayBeforeMs, cpuBeforeMs, startedAt] = [readOwnDelayMs(), readMainThreadCpuMs(), performance.now()];
  const response = await client.send(address, consumerGroupHeartbeat, { ...member, memberEpoch });
  const cpuMs = readMainThreadCpuMs() - cpuBeforeMs;
  // Subtract the delay of this thread. The broker works on while the request is not sent yet, or the response is not read yet.
  waits.maxCpuMs = Math.max(waits.maxCpuMs, cpuMs - (readOwnDelayMs() - delayBeforeMs));
  waits.maxElapsedMs = Math.max(waits.maxElapsedMs, performance.now() - startedAt);
  waits.heartbeats++;
  assert.equal(response.errorCode, 'NONE');
  ({ memberEpoch } = response);
  if (isAsked) {
    parentPort!.postMessage(waits);
    [isAsked, waits] = [false, { heartbeats: 0, maxCpuMs: 0, maxElapsedMs: 0 }];
  }
  await sleep(5);
}

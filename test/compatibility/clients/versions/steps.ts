/**
 * The steps that each client version runs, and the checks of their results. The programs in programs/ have the same arguments and output:
 * - `produce BOOTSTRAP TOPIC PARTITIONS COUNT` writes `key-I` and `value-I` to partition I % PARTITIONS.
 * - `consume BOOTSTRAP TOPIC GROUP COUNT` prints `PARTITION OFFSET KEY VALUE` for COUNT records, and commits.
 * - `groups BOOTSTRAP` prints `GROUP` for each group, and `GROUP TOPIC PARTITION OFFSET` for each committed offset. Old clients must
 *   name the topics, so the name of each group starts with its topic.
 * - `share BOOTSTRAP TOPIC GROUP COUNT poll|commit` accepts COUNT records, with its next poll or with a commit. Its acknowledgement callback
 *   prints `PARTITION OFFSET ok`, or the error instead of `ok`.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { commitAsNonMember } from '#admin';
import { alterSettings, type Cluster, committedOffsets, prepareShareGroup } from '#client';
import { sendToCoordinator } from '#client/coordinator.ts';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { KafkaClient } from '../../../support/kafka-client.ts';
import { runSuccessfully } from '../../../support/processes.ts';
import type { ClusterUnderTest } from '../cluster-under-test.ts';
import type { Program } from '../programs.ts';

const partitions = 3;
const recordsPerPartition = 10;
const records = Array.from({ length: partitions * recordsPerPartition }, (_, i) => ({
  partition: i % partitions,
  offset: Math.floor(i / partitions),
  content: `key-${i} value-${i}`,
})).sort((a, b) => a.partition - b.partition);

/** The committed offset of partition 0 before a consumer starts. The other partitions have none, so the consumer must list their offsets. */
const resumeOffset = 4;

/** Runs the steps against one cluster. Each step throws if the program fails or its result is wrong. */
export class Steps {
  readonly #underTest: ClusterUnderTest;
  readonly #cluster: Cluster;

  /** @param cluster our own client for the same cluster, which checks what the programs did */
  constructor(underTest: ClusterUnderTest, cluster: Cluster) {
    this.#underTest = underTest;
    this.#cluster = cluster;
  }

  /** Lets the program fill a new topic. @returns the topic */
  async produce(program: Program): Promise<string> {
    const topic = await this.#createTopic(program, 'orders', partitions);

    await this.#run(program, 'produce', topic, partitions, records.length);

    using reader = new KafkaClient(this.#underTest.bootstrap);
    const stored: string[] = [];
    for (let partition = 0; partition < partitions; partition++)
      for await (const { offset, key, value } of reader.records(topic, partition)) stored.push(`${partition} ${offset} ${key} ${value}`);
    assert.deepEqual(stored, records.map(formatRecord));
    return topic;
  }

  /**
   * Lets the program read the topic in a group of the same name, and commit.
   * @returns the lines that the step `groups` must print for this group
   */
  async consume(program: Program, topic: string, commitsLastReadOffset: boolean): Promise<string[]> {
    const toCommitted = (nextOffset: number) => BigInt(commitsLastReadOffset ? nextOffset - 1 : nextOffset);
    await commitAsNonMember(this.#cluster, topic, [{ topic, partition: 0, offset: toCommitted(resumeOffset) }]);
    const unread = records.filter(({ partition, offset }) => partition > 0 || offset >= resumeOffset);

    const printed = await this.#run(program, 'consume', topic, topic, unread.length);

    const byPartition = printed.toSorted((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
    assert.deepEqual(byPartition, unread.map(formatRecord));
    const committed = await committedOffsets(this.#cluster, topic);
    assert.deepEqual(
      committed.map(({ offset }) => offset),
      new Array(partitions).fill(toCommitted(recordsPerPartition)),
    );
    return [topic, ...committed.map(({ partition, offset }) => `${topic} ${topic} ${partition} ${offset}`)];
  }

  /**
   * Lets the program accept all records of a new topic in a share group. Its callback must report each success once. The topic has one
   * partition, because librdkafka adds acknowledgements to a ShareFetch only for the broker that it fetches from next.
   */
  async share(program: Program, acknowledgeWith: 'poll' | 'commit'): Promise<void> {
    const topic = await this.#createTopic(program, `share-${acknowledgeWith}`, 1);
    await this.#run(program, 'produce', topic, 1, recordsPerPartition);
    await alterSettings(this.#cluster, { kind: 'group', name: topic }, { 'share.auto.offset.reset': 'earliest' });

    const printed = await this.#run(program, 'share', topic, topic, recordsPerPartition, acknowledgeWith);

    assert.deepEqual(printed.sort(), Array.from({ length: recordsPerPartition }, (_, offset) => `0 ${offset} ok`).sort());
  }

  /**
   * Creates a share group and a group of the consumer protocol (KIP-848), which are newer than most clients.
   * @param otherLines the results of {@link consume}
   * @returns the groups that the programs must list
   */
  async prepareGroups(otherLines: readonly string[]): Promise<ExpectedGroups> {
    const topic = await this.#underTest.createTopic('newer-groups', partitions);
    const [shareGroup, groupId] = [`${topic}-share`, `${topic}-consumer`];
    await prepareShareGroup(this.#cluster, shareGroup, randomUUID(), [topic]);
    await commitAsNonMember(this.#cluster, groupId, [{ topic, partition: 1, offset: 0n }]);
    const member = { groupId, memberId: randomUUID(), memberEpoch: 0, rebalanceTimeoutMs: 60_000 };
    const join = { ...member, subscribedTopicNames: [topic], topicPartitions: [] };
    const { response } = await sendToCoordinator(this.#cluster, groupId, consumerGroupHeartbeat, join, (each) => each);
    assert.equal(response.errorCode, 'NONE');
    return { shareGroup, lines: [groupId, `${groupId} ${topic} 1 0`, ...otherLines] };
  }

  /** Lets the program list all groups and fetch the offsets of each. A share group has no committed offsets. */
  async groups(program: Program, { shareGroup, lines }: ExpectedGroups, listsShareGroups: boolean): Promise<void> {
    const printed = await this.#run(program, 'groups');

    // The cluster has more groups, for example from failed steps and, in an external cluster, from earlier runs.
    const isExpectedGroup = (line: string) => [shareGroup, ...lines].includes(line.split(' ')[0]!);
    assert.deepEqual(printed.filter(isExpectedGroup).sort(), [...lines, ...(listsShareGroups ? [shareGroup] : [])].sort());
  }

  #createTopic({ client }: Program, purpose: string, partitionCount: number): Promise<string> {
    return this.#underTest.createTopic(`${client.replace(' ', '-')}-${purpose}`, partitionCount);
  }

  /** @returns the printed lines */
  async #run({ command, before }: Program, step: string, ...args: readonly (string | number)[]): Promise<string[]> {
    const printed = await runSuccessfully(command, [...before, step, this.#underTest.bootstrap, ...args.map(String)]);
    return printed.split('\n').filter((line) => line !== '');
  }
}

/** The expected output of the step `groups`. */
export interface ExpectedGroups {
  readonly shareGroup: string;
  /** The lines for all other groups. */
  readonly lines: readonly string[];
}

function formatRecord({ partition, offset, content }: (typeof records)[number]): string {
  return `${partition} ${offset} ${content}`;
}

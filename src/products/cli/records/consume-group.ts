import { type Cluster, committedOffsets, findOffsetsOrThrow, GroupConsumer, type KnownTopic, latestTimestamp } from '#client';
import { type Clock, nodePlatform, resultWithin, silentLogger, sleep } from '#platform';
import { asCliError } from '../common/with-cluster.ts';
import type { ExitCode } from '../exit-codes.ts';
import type { ByteSink } from './byte-sink.ts';
import type { ConsumePlan } from './consume-flags.ts';
import type { RecordOutput } from './outputs.ts';
import { StopRequest } from './stop-request.ts';

/** Timeout for the final commit and for leaving the group. */
const leaveTimeoutMs = 10_000;

const pollIntervalMs = 250;

/** Consumes a topic as a member of a group, and commits the offsets of the records that it has printed. */
export async function consumeAsMember(
  cluster: Cluster,
  topic: KnownTopic,
  groupId: string,
  { count, exitAtEnd, stopped }: ConsumePlan,
  output: RecordOutput,
  sink: ByteSink,
  note: (line: string) => void,
): Promise<ExitCode> {
  const stopRequest = new StopRequest(cluster.clock);
  let remaining = count ?? Number.POSITIVE_INFINITY;
  let hasEnded = false;
  const { promise: finished, resolve: finish } = Promise.withResolvers<void>();
  const member = new GroupConsumer({
    cluster,
    groupId,
    memberId: nodePlatform({ log: silentLogger }).random.uuid(),
    topic: topic.name,
    deliver: async (topicPartition, record) => {
      const decoded = await output.decode?.(record);
      // Never resolve after --count is reached or the command has ended. The record is not printed in these cases, and resolving would
      // commit its offset.
      if (remaining === 0 || hasEnded) return new Promise(() => {});
      remaining--;
      output.write(sink, topicPartition.partition, record, decoded);
      await sink.flush();
      if (remaining === 0) finish();
    },
    note,
  });
  output.begin(sink);
  try {
    const isAtEnd = exitAtEnd ? untilCommitted(cluster, topic, groupId, () => stopRequest.code !== undefined) : new Promise<void>(() => {});
    await Promise.race([member.run(), stopRequest.requested, finished, isAtEnd, stopped]);
    hasEnded = true;
    output.end(sink);
    await sink.flush();
  } finally {
    const failure = await leaveGroup(member, cluster.clock);
    if (failure !== undefined) note(failure);
    stopRequest.removeHandlers();
  }
  return stopRequest.exitCode;
}

/** Resolves when the group has committed all of the topic, up to the last stable offsets at the time of the call. */
async function untilCommitted(cluster: Cluster, topic: KnownTopic, groupId: string, isStopped: () => boolean): Promise<void> {
  try {
    const partitions = topic.partitions.map(({ partition }) => ({ topic: topic.name, partition }));
    const ends = await findOffsetsOrThrow(cluster, partitions, latestTimestamp, 'read_committed');
    while (!isStopped()) {
      const committed = new Map(
        (await committedOffsets(cluster, groupId))
          .filter((each) => each.topic === topic.name)
          .map(({ partition, offset }) => [partition, offset]),
      );
      if (ends.every(({ offset }, partition) => (committed.get(partition) ?? 0n) >= offset)) return;
      await sleep(cluster.clock, pollIntervalMs);
    }
  } catch (error) {
    throw asCliError(error);
  }
}

/** Commits the offsets of the printed messages and leaves the group. @returns the error message if this fails */
async function leaveGroup(member: GroupConsumer | undefined, clock: Clock): Promise<string | undefined> {
  if (member === undefined) return undefined;
  let failure = `no response for ${leaveTimeoutMs / 1000} s`;
  try {
    const hasLeft = member.stop().then(() => true);
    if (await resultWithin(clock, leaveTimeoutMs, hasLeft)) return undefined;
  } catch (error) {
    failure = (error as Error).message;
  }
  return `Could not leave the group (${failure}). The next consumer may print the last messages again.`;
}

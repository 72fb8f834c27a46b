import { Backoff, backoffs, sleep } from '#platform';
import { errorSentence, KafkaError } from '#protocol';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import type { Cluster } from '../cluster.ts';
import { sendToCoordinator } from '../coordinator.ts';

const minWaitMs = 5_000;
const leaveEpoch = -1;

/**
 * Makes sure that a share group has a start offset in every partition of the topics. The group coordinator creates these offsets when a
 * member joins, so this function joins the group and leaves it immediately.
 * @param waitMs how long to wait for the offsets. At least 5 s is used, because Apache Kafka must create an internal topic for the first
 * share group
 * @throws KafkaError, NetworkError
 */
export async function prepareShareGroup(
  cluster: Cluster,
  groupId: string,
  memberId: string,
  topics: readonly string[],
  waitMs = 0,
): Promise<void> {
  const heartbeat = async (memberEpoch: number) => {
    const subscribedTopicNames = memberEpoch === 0 ? topics : null;
    const request = { groupId, memberId, memberEpoch, subscribedTopicNames };
    const { response } = await sendToCoordinator(cluster, groupId, shareGroupHeartbeat, request, (each) => each);
    const { errorCode, errorMessage } = response;
    // UNKNOWN_MEMBER_ID is a success for a leave request. An earlier attempt may have removed the member, although its response was lost.
    const hasLeft = memberEpoch === leaveEpoch && errorCode === 'UNKNOWN_MEMBER_ID';
    if (errorCode !== 'NONE' && !hasLeft)
      throw new KafkaError(errorCode, errorMessage || `share group ${groupId}: ${errorSentence(errorCode)}`);
    return response;
  };
  const deadline = cluster.clock.monotonic() + Math.max(minWaitMs, waitMs);
  const backoff = new Backoff(backoffs.request);
  let member = await heartbeat(0);
  while (!member.assignment?.topicPartitions.length && cluster.clock.monotonic() < deadline) {
    await sleep(cluster.clock, backoff.nextDelayMs());
    member = await heartbeat(member.memberEpoch);
  }
  await heartbeat(leaveEpoch);
}

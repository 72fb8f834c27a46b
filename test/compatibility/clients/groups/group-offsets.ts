import type kafkajs from 'kafkajs';
import { until } from '../../../support/until.ts';

/** The names that kafkajs gives to the errors of a group whose coordinator is changing. */
const coordinatorChanges = new Set(['GROUP_LOAD_IN_PROGRESS', 'GROUP_COORDINATOR_NOT_AVAILABLE', 'NOT_COORDINATOR_FOR_GROUP']);

/**
 * Reads the offsets that a group has committed for a topic. Waits while the group's coordinator changes, as the Java client does, because
 * `fetchOffsets` of kafkajs fails then. After a restart of a broker, that can happen at any time.
 * @throws any other error of kafkajs
 */
export async function fetchGroupOffsets(admin: kafkajs.Admin, groupId: string, topic: string): Promise<kafkajs.FetchOffsetsPartition[]> {
  let offsets: kafkajs.FetchOffsetsPartition[] | undefined;
  let refusal = '';
  const fetch = async () => {
    try {
      offsets = (await admin.fetchOffsets({ groupId, topics: [topic] }))[0]!.partitions;
    } catch (error) {
      refusal = (error as kafkajs.KafkaJSProtocolError).type;
      if (!coordinatorChanges.has(refusal)) throw error;
    }
    return offsets !== undefined;
  };
  await until(fetch, { details: () => `${groupId}: ${refusal}` });
  return offsets!;
}

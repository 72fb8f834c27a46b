import { isInternalTopic } from '#metadata';
import { KafkaError, RecordBatch, type RequestOf, type ResponseInput } from '#protocol';
import { restoreRecords } from '#protocol/extensions/restore-records.ts';
import type { Partition } from '#replication';
import type { Task } from '#util';
import { type Context, handler } from '../../requests/handler.ts';
import { runInOrder } from '../../requests/run-in-order.ts';
import { resolveTopic } from '../topics/topics.ts';
import { authorizeAgain, type ProduceDependencies } from './produce.ts';

type Request = RequestOf<typeof restoreRecords>;
type Outcome = Pick<ResponseInput<typeof restoreRecords>, 'errorCode' | 'errorMessage'>;

/**
 * RestoreRecords: appends batches from a backup. The log must end exactly at the first offset of these batches, so a retry cannot append
 * them twice.
 */
export const handleRestoreRecords = handler(
  restoreRecords,
  { versions: '0', access: 'alter cluster', afterCatchUp: true },
  async (request, context, dependencies: ProduceDependencies) => {
    const { partition, outcome } = await runInOrder(append(request, context, dependencies), context.caller, dependencies.clock.scheduler);
    const endOffset = await partition.waitUntilLogIsCommitted(Math.max(request.timeoutMs, 1));
    return { ...outcome, endOffset, lastStableOffset: partition.lastStableOffset };
  },
);

function* append(request: Request, context: Context, dependencies: ProduceDependencies): Task<{ partition: Partition; outcome: Outcome }> {
  const { partitions, batchValidator, image } = dependencies;
  const { name, id } = resolveTopic('write', { name: '', topicId: request.topicId, byId: true }, context.caller, image());
  if (isInternalTopic(name)) throw new KafkaError('INVALID_TOPIC_EXCEPTION', `clients cannot write to the internal topic ${name}`);
  const partition = partitions.leader(name, request.partition, -1, id);
  checkRestoreId(partition, request);
  if (request.records === null) return { partition, outcome: { errorCode: 'NONE' } };
  const records = yield* batchValidator.validateRestored(request.records, partition.log.config);
  authorizeAgain(name, context);
  checkRestoreId(partition, request);
  const [{ baseOffset }, { logEndOffset }] = [new RecordBatch(records), partition.log];
  if (baseOffset !== logEndOffset) {
    const errorMessage = `${partition.name} ends at offset ${logEndOffset}, not at the expected offset ${baseOffset}`;
    return { partition, outcome: { errorCode: 'OFFSET_OUT_OF_RANGE', errorMessage } };
  }
  partition.appendRestored(records);
  return { partition, outcome: { errorCode: 'NONE' } };
}

/**
 * Checks that the partition is reserved for this restore. The error is retriable, because the leader may not have applied the config yet.
 */
function checkRestoreId({ name, log }: Partition, { restoreId }: Request): void {
  if (log.config.restoreId !== restoreId)
    throw new KafkaError('REPLICA_NOT_AVAILABLE', `${name} is not reserved for this restore: the config restore.in.progress has changed`);
}

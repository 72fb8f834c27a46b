import type { Scheduler } from '#platform';
import { batchesIn, ProtocolError, type RecordBatch, readEndTransactionMarker } from '#protocol';
import type { CoordinatorCore, CoordinatorLog, RecordCodec } from './core.ts';

type ReplayingCore<CoordinatorRecord> = Pick<CoordinatorCore<CoordinatorRecord>, 'replay' | 'replayEndTransactionMarker'>;

/**
 * Restores a coordinator's state by replaying its partition up to the current log end offset. Replays only committed records, so a new
 * leader may have to wait for its high watermark to advance. The coordinator accepts no requests during the replay, because its state may
 * still lack acknowledged changes (G8).
 * @param isUnloaded returns true if this broker has lost the leadership; loading then stops
 * @param onMalformed called for each malformed record. The record is skipped, because otherwise no broker could load the log
 * @returns true if the whole log was replayed, false if loading has stopped early
 */
export async function loadCoordinator<CoordinatorRecord>(
  core: ReplayingCore<CoordinatorRecord>,
  log: CoordinatorLog,
  codec: RecordCodec<CoordinatorRecord>,
  scheduler: Scheduler,
  isUnloaded: () => boolean,
  onMalformed: (offset: bigint, error: ProtocolError) => void,
): Promise<boolean> {
  const end = log.logEndOffset;
  let offset = log.logStartOffset;
  while (offset < end) {
    await waitUntilCommitted(log, offset, isUnloaded);
    if (isUnloaded()) return false;
    const bytes = await log.read(offset);
    if (isUnloaded()) return false;
    let next = offset;
    for (const batch of batchesIn(bytes)) {
      for (const _ of replayBatch(core, batch, offset, codec, onMalformed)) {
        await scheduler.pause();
        if (isUnloaded()) return false;
      }
      next = batch.lastOffset + 1n;
    }
    // Fail instead of reading the same offset again, which could loop forever (KAFKA-9065).
    if (next === offset) throw new Error(`no records found at offset ${offset}, which is below the high watermark ${log.highWatermark}`);
    offset = next;
  }
  return true;
}

/** Yields after each record. */
function* replayBatch<CoordinatorRecord>(
  core: ReplayingCore<CoordinatorRecord>,
  batch: RecordBatch,
  from: bigint,
  codec: RecordCodec<CoordinatorRecord>,
  onMalformed: (offset: bigint, error: ProtocolError) => void,
): Generator<void> {
  const { producerId, producerEpoch } = batch;
  for (const { offset, key, value } of batch.records()) {
    if (offset < from || key === null) continue;
    if (batch.isControl) {
      const marker = readEndTransactionMarker({ key, value });
      if (marker !== undefined) core.replayEndTransactionMarker?.({ producerId, producerEpoch, committed: marker.type === 'COMMIT' });
      continue;
    }
    let record: CoordinatorRecord | undefined;
    try {
      record = codec.decode(key, value);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      onMalformed(offset, error);
    }
    if (record === undefined) continue;
    core.replay(record, { offset, producerId: batch.isTransactional ? producerId : -1n, producerEpoch });
    yield;
  }
}

function waitUntilCommitted(log: CoordinatorLog, offset: bigint, isUnloaded: () => boolean): Promise<void> {
  if (log.highWatermark > offset || isUnloaded()) return Promise.resolve();
  return new Promise((resolve) => {
    const stop = log.watchHighWatermark(() => {
      if (log.highWatermark <= offset && !isUnloaded()) return;
      stop();
      resolve();
    });
  });
}

import { type Bucket, type PlannedStart, planTieredStarts, TieredReadError, TieredReader, type TieringRound } from '#bucket';
import { type ControllerService, type EffectiveConfigs, tieredStartRecord } from '#metadata';
import { type Clock, ignoreError, type Logger } from '#platform';
import { KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { raiseTieredStart } from '#protocol/extensions/tiering.ts';
import type { TieredStorage } from '#replication';
import type { ControllerChannel } from '../../requests/controller-channel.ts';

/**
 * Minimum timeout for the request to the controller. Some clients send DeleteRecords with a timeout of 0, and expect the leader to delete
 * the records anyway.
 */
const minControllerTimeoutMs = 1000;

type ReaderOptions = Omit<ConstructorParameters<typeof TieredReader>[0], 'bucket'>;

/**
 * Creates the reader of tiered records. If no bucket is configured, each read fails. The error is retriable, because the records still
 * exist in a bucket.
 */
export function createTieredStorage(bucket: Bucket | undefined, options: ReaderOptions): TieredStorage & { close(): void } {
  if (bucket !== undefined) return new TieredReader({ ...options, bucket });
  const fail = ({ topic, partition }: { readonly topic: string; readonly partition: number }): never => {
    throw new TieredReadError(`these records of ${topic}-${partition} are in a bucket, but this broker was started without --bucket`);
  };
  return { read: fail, offsetForTimestamp: fail, findMaxTimestamp: fail, close() {} };
}

/** Asks the controller to delete records of a tiered partition. @throws KafkaError with an error that DeleteRecords may return */
export async function sendTieredStart(
  channel: ControllerChannel,
  request: RequestInput<typeof raiseTieredStart>,
  timeoutMs: number,
): Promise<ResponseOf<typeof raiseTieredStart>> {
  const options = { timeoutMs: Math.max(timeoutMs, minControllerTimeoutMs), channel: raiseTieredStart.name };
  const response = await channel.send(raiseTieredStart, request, { ...options, refusal: ({ errorCode }) => errorCode }).catch(ignoreError);
  if (response === undefined)
    throw new KafkaError('REQUEST_TIMED_OUT', 'the controller has not responded; the records may be deleted later');
  if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode);
  return response;
}

export interface TieredStartsOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly controller: Pick<ControllerService, 'change'>;
  readonly retentionNow: () => number;
}

/** Updates the log start offsets of tiered partitions in the metadata. Runs on the active controller. */
export class TieredStarts {
  readonly #options: TieredStartsOptions;
  /**
   * Monotonic time of the next retention check. The check does not run after every upload round, because it can change the metadata of all
   * tiered partitions.
   */
  #retentionDueAt = 0;

  constructor(options: TieredStartsOptions) {
    this.#options = options;
  }

  /** Call this after each round of the uploader. */
  async update(round: TieringRound): Promise<void> {
    const { clock, log, configs, controller, retentionNow } = this.#options;
    const { image } = round.cut;
    const isDue = clock.monotonic() >= this.#retentionDueAt;
    if (isDue) this.#retentionDueAt = clock.monotonic() + configs.broker(image, 'remote.log.manager.task.interval.ms');
    const rules = { configOf: (topic: string) => configs.logConfig(image, topic), nowMs: isDue ? retentionNow() : undefined };
    const planned = await clock.scheduler.run(planTieredStarts(round, rules));
    if (planned.length === 0) return;
    try {
      const applied = await controller.change((state) => {
        const changes = planned.map((start) => tieredStartRecord(state.image, start));
        return { records: changes.filter((record) => record !== undefined), response: planned.filter((_, index) => changes[index]) };
      });
      for (const start of applied) this.#report(start);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      log.debug({ error: error.message }, 'could not change the log start offsets of tiered partitions, retrying');
    }
  }

  #report({ name, offset, reason }: PlannedStart): void {
    const { log } = this.#options;
    const fields = { partition: name, logStartOffset: String(offset) };
    if (reason === 'tiered') log.debug(fields, 'the partition is tiered');
    else if (reason !== 'unclean election') log.info(fields, `deleting tiered records that exceed ${reason}`);
    else log.error(fields, "an unclean election has lost the tiered records before the leader's log. Earlier restore points have them");
  }
}

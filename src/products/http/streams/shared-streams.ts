import { SystemRandom } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import type { AppendGroup, Decide, StreamLog, Tail } from './stream-log.ts';

/** Maximum number of requests, and of bytes in their bodies, in one batch. A larger request gets its own batch. */
const [maxGroupRequests, maxGroupBytes] = [200, 256 * 1024];

const tooLarge: ReadonlySet<ErrorName> = new Set<ErrorName>(['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE']);

interface PendingAppend {
  readonly log: StreamLog;
  readonly decide: Decide<unknown>;
  readonly group: AppendGroup | undefined;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** Combines the requests of this process for the same stream: writers share batches, and readers share requests for new messages. */
export class SharedStreams {
  /** Random id that marks the batches that this process writes. */
  readonly id = new SystemRandom().bytes(9).toString('base64url');
  readonly #appends = new Map<string, PendingAppend[]>();
  readonly #waits = new Map<string, Promise<Tail>>();

  /**
   * Runs an append after all earlier appends to the same topic, so that they do not race. Combines small appends of one client into one
   * batch.
   */
  append<R>(log: StreamLog, decide: Decide<R>, group?: AppendGroup): Promise<R> {
    return new Promise((resolve, reject) => {
      const append = { log, decide, group, resolve: resolve as (result: unknown) => void, reject };
      const pending = this.#appends.get(log.topic.id);
      if (pending !== undefined) pending.push(append);
      else void this.#appendAll(log.topic.id, [append]);
    });
  }

  async #appendAll(topicId: string, pending: PendingAppend[]): Promise<void> {
    this.#appends.set(topicId, pending);
    while (pending.length > 0) {
      await this.#appendTogether(pending.splice(0, countGroup(pending)));
    }
    this.#appends.delete(topicId);
  }

  /** Writes one batch. If it is too large for the topic, writes each append alone. Never rejects. */
  async #appendTogether(appends: readonly PendingAppend[]): Promise<void> {
    try {
      const outcomes = await appends[0]!.log.appendNow(appends.map(({ decide }) => decide));
      for (const [index, outcome] of outcomes.entries()) {
        if ('error' in outcome) appends[index]!.reject(outcome.error);
        else appends[index]!.resolve(outcome.result);
      }
    } catch (error) {
      if (appends.length > 1 && error instanceof KafkaError && tooLarge.has(error.errorName))
        for (const append of appends) await this.#appendTogether([append]);
      else for (const { reject } of appends) reject(error);
    }
  }

  /**
   * Waits for new batches, and returns the new end of the stream. All readers of a stream share one wait. Returns `tail` unchanged if no
   * batch arrives for a few seconds. The Kafka requests use the permissions of the first reader, so each reader must authorize its own
   * client afterwards.
   */
  nextTail(log: StreamLog, tail: Tail): Promise<Tail> {
    const key = `${log.topic.id} ${tail.end}`;
    const shared = this.#waits.get(key);
    if (shared !== undefined) return shared.catch((error: unknown) => (isDenial(error) ? this.nextTail(log, tail) : Promise.reject(error)));
    const own = log.waitForTail(tail).finally(() => this.#waits.delete(key));
    this.#waits.set(key, own);
    return own;
  }
}

/** Whether an error concerns only the client that has sent the request. */
function isDenial(error: unknown): boolean {
  return (
    error instanceof KafkaError && (error.errorName === 'TOPIC_AUTHORIZATION_FAILED' || error.errorName === 'SASL_AUTHENTICATION_FAILED')
  );
}

/** Returns how many of the first appends can share a batch. */
function countGroup(pending: readonly PendingAppend[]): number {
  const first = pending[0]!.group;
  let bytes = first?.bytes ?? 0;
  let count = 1;
  for (; first !== undefined && count < Math.min(pending.length, maxGroupRequests); count++) {
    const { group } = pending[count]!;
    bytes += group?.bytes ?? 0;
    if (group?.client !== first.client || bytes > maxGroupBytes) break;
  }
  return count;
}

import { KafkaError } from '#protocol';
import { StateSize } from './state-size.ts';

/**
 * Existing groups and transactional ids may exceed the memory limit by this factor, so that they keep working when the limit is reached.
 */
const reserveFactor = 1.25;

/** Limits the memory for the state of all groups and transactions that a broker coordinates. */
export class StateMemory {
  readonly size = new StateSize();
  readonly limitBytes: number;
  readonly #onRefusal: (usedBytes: number) => void;

  /** @param onRefusal called for each request that is rejected because the memory limit is reached */
  constructor(limitBytes = Number.POSITIVE_INFINITY, onRefusal: (usedBytes: number) => void = () => {}) {
    this.limitBytes = limitBytes;
    this.#onRefusal = onRefusal;
  }

  /** Whether more than half of the allowed memory is in use. Below that level, small requests skip computing how much memory they add. */
  get isScarce(): boolean {
    return this.size.bytes > this.limitBytes / 2;
  }

  /** Whether there is room for more state. @param isNew true for a new group, member or transactional id */
  hasRoom(addedBytes: number, isNew: boolean): boolean {
    const limit = isNew ? this.limitBytes : this.limitBytes * reserveFactor;
    if (addedBytes <= 0 || this.size.bytes + addedBytes <= limit) return true;
    this.#onRefusal(this.size.bytes);
    return false;
  }

  /**
   * Checks that there is memory for more coordinator state. Requests that add no state always pass, so heartbeats and offset commits
   * continue.
   * @throws KafkaError COORDINATOR_NOT_AVAILABLE. Clients retry after this error, so they continue when there is room again
   */
  checkRoom(addedBytes: number, isNew: boolean): void {
    if (this.hasRoom(addedBytes, isNew)) return;
    throw new KafkaError(
      'COORDINATOR_NOT_AVAILABLE',
      'the memory of this broker for groups and transactions is used up; delete unused groups, or raise memory.max.bytes',
    );
  }
}

import assert from 'node:assert/strict';
import { KafkaError } from '#protocol';
import { InFlight } from '#util';

export interface ProducerIdBlock {
  readonly first: bigint;
  readonly length: number;
}

/**
 * Assigns producer ids from blocks that the controller allocates to this broker. No producer id is assigned twice: after a crash, the
 * broker skips the rest of its block (I5).
 */
export class ProducerIdManager {
  readonly #allocate: () => Promise<ProducerIdBlock>;
  #next = 0n;
  #end = 0n;
  readonly #refill = new InFlight<void>();

  constructor(allocate: () => Promise<ProducerIdBlock>) {
    this.#allocate = allocate;
  }

  /** @throws KafkaError COORDINATOR_LOAD_IN_PROGRESS (retriable) if the controller allocates no block */
  async next(): Promise<bigint> {
    while (this.#next >= this.#end) await this.#refill.join(() => this.#allocateBlock());
    return this.#next++;
  }

  async #allocateBlock(): Promise<void> {
    let block: ProducerIdBlock;
    try {
      block = await this.#allocate();
    } catch (error) {
      throw new KafkaError(
        'COORDINATOR_LOAD_IN_PROGRESS',
        'this broker has no producer ids left, and the controller did not allocate more; retry',
        {
          cause: error,
        },
      );
    }
    assert(block.length > 0 && block.first >= this.#end, `the controller allocated producer id ${block.first} twice`);
    this.#next = block.first;
    this.#end = block.first + BigInt(block.length);
  }
}

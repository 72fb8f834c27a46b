import { randomBytes, randomInt } from 'node:crypto';
import type { Random } from '../random.ts';
import { createUuid } from '../uuid.ts';

/** Cryptographically secure random numbers of the operating system, suitable for secrets and nonces. */
export class SystemRandom implements Random {
  below(bound: number): number {
    // Use `randomInt` only for bounds below 2^48, because it rejects larger bounds. An int64 setting can be that large.
    return bound < 2 ** 48 ? randomInt(bound) : Math.floor(this.fraction() * bound);
  }

  fraction(): number {
    return randomInt(2 ** 47) / 2 ** 47;
  }

  bytes(length: number): Buffer {
    return randomBytes(length);
  }

  uuid(): string {
    return createUuid(randomBytes);
  }

  /** Returns this generator itself, because secure random numbers are always independent. */
  fork(_name: string): Random {
    return this;
  }
}

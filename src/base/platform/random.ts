/**
 * A random number generator. Production uses the secure random numbers of the system. The simulator uses a seed, which makes runs
 * reproducible.
 */
export interface Random {
  /** Returns a random integer from 0 to `bound` - 1. @param bound 1 to 2^32 */
  below(bound: number): number;
  /** Returns a random number from 0 (inclusive) to 1 (exclusive). */
  fraction(): number;
  bytes(length: number): Buffer;
  /**
   * Returns a random UUID in Kafka's text form: 22 characters of base64url. Like Kafka's Uuid.randomUuid(), never returns a reserved id or
   * an id that starts with '-'. A command line would parse an id with a leading '-' as an option.
   */
  uuid(): string;
  /**
   * Creates an independent generator. With a seed, the new generator's sequence depends on `name`, but not on the numbers that were
   * generated before.
   */
  fork(name: string): Random;
}

import { ObjectStoreError } from '#platform';
import { KafkaError } from '#protocol';

/** The bucket cannot be used as it is configured, for example with a wrong key. The message says what to change. */
export class BucketError extends Error {
  override readonly name: string = 'BucketError';
}

/** An object that the backup needs is missing, or has the wrong content. The message names it. */
export class DamagedBackupError extends BucketError {
  override readonly name = 'DamagedBackupError';
}

/** Tiered records cannot be read at the moment. Clients retry the fetch, and never skip these records. */
export class TieredReadError extends KafkaError {
  constructor(message: string, options?: ErrorOptions) {
    super('KAFKA_STORAGE_ERROR', message, options);
  }
}

export function isMissingObject(error: unknown): boolean {
  return error instanceof ObjectStoreError && error.failure === 'missing';
}

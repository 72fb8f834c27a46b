import { KafkaError } from '../errors.ts';

/**
 * Error for compressed data with an invalid format. The batch checksum does not detect such data, because the producer computes the
 * checksum after compression.
 */
export class MalformedDataError extends KafkaError {
  constructor(codec: string, detail: string, options?: ErrorOptions) {
    super('INVALID_RECORD', `malformed ${codec} data: ${detail}`, options);
  }
}

/** Creates the error for data that is larger than the limit after decompression. */
export function createTooLargeError(codec: string, maxBytes: number): KafkaError {
  return new KafkaError('MESSAGE_TOO_LARGE', `${codec} data is larger than ${maxBytes} bytes when decompressed`);
}

/** Whether an error means that data has exceeded a size limit, or needs more memory than one batch may use. */
export function isTooLargeError(error: unknown): boolean {
  return error instanceof KafkaError && error.errorName === 'MESSAGE_TOO_LARGE';
}

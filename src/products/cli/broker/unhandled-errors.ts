import { type Logger, NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { isError } from '#util';

/**
 * Creates a listener for unhandled promise rejections, which by default end the process. Kafka errors and network errors are only logged as
 * bugs, because a client could otherwise stop the broker by causing such an error. Any other error stops the broker, because its state may
 * be corrupt.
 */
export function createRejectionListener(log: Logger, onFatal: (error: unknown) => void): (error: unknown) => void {
  return (error) => {
    const stack = isError(error) ? error.stack : undefined;
    log.error({ error: String(error), stack }, 'unhandled error, please report this bug');
    const isHarmless = error instanceof NetworkError || (error instanceof KafkaError && error.errorName !== 'UNKNOWN_SERVER_ERROR');
    if (!isHarmless) onFatal(error);
  };
}

import { type Logger, NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { isError } from '#util';

/**
 * Creates a listener for unhandled promise rejections. By default, they end the process. But clients can cause Kafka and network errors,
 * and must not be able to stop a broker. The broker therefore logs these errors as bugs, and continues. After any other error, its state
 * may be corrupt, so it stops.
 */
export function createRejectionListener(log: Logger, onFatal: (error: unknown) => void): (error: unknown) => void {
  return (error) => {
    const stack = isError(error) ? error.stack : undefined;
    log.error({ error: String(error), stack }, 'unhandled error, please report this bug');
    const isHarmless = error instanceof NetworkError || (error instanceof KafkaError && error.errorName !== 'UNKNOWN_SERVER_ERROR');
    if (!isHarmless) onFatal(error);
  };
}

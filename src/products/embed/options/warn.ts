import type { Logger } from '#platform';

/** Logs a warning about the options. Without a logger, emits a process warning instead, so that the user still sees the message. */
export function warn(logger: Logger | undefined, message: string): void {
  if (logger === undefined) process.emitWarning(message, 'KafkaLiteWarning');
  else logger.warn({}, message);
}

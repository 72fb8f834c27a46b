import type { Logger } from '#platform';

/** Logs a warning about the options. Without a logger, it becomes a process warning, so that the user still sees it. */
export function warn(logger: Logger | undefined, message: string): void {
  if (logger === undefined) process.emitWarning(message, 'KafkaLiteWarning');
  else logger.warn({}, message);
}

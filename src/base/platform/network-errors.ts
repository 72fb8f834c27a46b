import { isError } from '#util';

/** A failed network operation. `code` is the error code of the operating system, such as ECONNREFUSED, ECONNRESET or ETIMEDOUT. */
export class NetworkError extends Error {
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'NetworkError';
    this.code = code;
  }
}

/**
 * TLS or a login failed, because of the settings of the client or the broker. The message names these settings. A retry would fail again.
 */
export class SecurityError extends NetworkError {}

/** Returns the {@link SecurityError} that has caused an error, or undefined. */
export function securityErrorOf(error: unknown): SecurityError | undefined {
  for (let cause = error; isError(cause); cause = cause.cause) if (cause instanceof SecurityError) return cause;
  return undefined;
}

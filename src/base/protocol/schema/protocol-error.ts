/**
 * Error for bytes that violate Kafka's protocol, for example a truncated message, an impossible element count, invalid UTF-8 or an unknown
 * API key.
 */
export class ProtocolError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'ProtocolError';
  }
}

/** Error for a message that may be valid, but exceeds a limit of `InputMeter`. */
export class InputLimitError extends ProtocolError {}

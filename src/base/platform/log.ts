/** A structured logger. Each log line has a message and fields. */
export interface Logger {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  /** Minimum level of the lines that are logged; undefined if the logger has no levels. */
  readonly level?: string;
  /** Creates a logger that adds `fields` to each line. */
  child(fields: object): Logger;
}

/** A logger that discards all lines. */
export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => silentLogger,
};

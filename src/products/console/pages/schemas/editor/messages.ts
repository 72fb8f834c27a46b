/** Parses the registry's messages. Confluent's API returns them only as text, and other registries word them differently. */

/** A position in a schema's text. Line and column both count from 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export function findPosition(message: string): Position | undefined {
  const [, line, column] = /^Invalid schema at line (\d+), column (\d+)/.exec(message) ?? [];
  return line === undefined ? undefined : { line: Number(line), column: Number(column) };
}

export function indexOfPosition(text: string, { line, column }: Position): number {
  return text.split('\n', line - 1).reduce((index, each) => index + each.length + 1, column - 1);
}

export interface Incompatibility {
  readonly problem: string;
  readonly field?: string | undefined;
  readonly rule?: string | undefined;
  /** The version that the schema was compared with. */
  readonly version?: string | undefined;
  readonly fix?: string | undefined;
}

const format = /^(?:Field (?<field>.+?): )?(?<problem>.+) Fix: (?<fix>.+) \((?<rule>\w+), compared with version (?<version>\d+)\)$/s;

/** Parses an incompatibility message. If the message has the format of another registry, its whole text is returned as `problem`. */
export function parseIncompatibility(message: string): Incompatibility {
  return { problem: message, ...format.exec(message)?.groups };
}

import { dirname, isAbsolute, join } from 'node:path';
import { shortText } from '#util';

/** The mistakes in a description, one per line. */
export class InitError extends Error {
  constructor(mistakes: readonly string[]) {
    const shown = mistakes.length > maxShown ? [...mistakes.slice(0, maxShown), `... and ${mistakes.length - maxShown} more`] : mistakes;
    super(mistakes.length === 1 ? mistakes[0] : `${mistakes.length} mistakes:\n${shown.join('\n')}`);
    this.name = 'InitError';
  }
}

const maxShown = 50;
const maxValueLength = 100;

export type Path = readonly (string | number)[];

/** A number in an init file whose digits would change as a JavaScript number, such as 9007199254740993 or 1.10. */
export class ExactNumber {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  toString(): string {
    return this.#text;
  }

  toJSON(): unknown {
    return (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(this.#text);
  }
}

/** The file or object that a description comes from. Collects its mistakes, so that the user sees all at once. */
export interface Source {
  /** The file that contains the description. Undefined if the description was given as an object. */
  readonly file?: string;
  /** Finds the line and column of a value, or of its key. */
  locate?(path: Path, part: 'key' | 'value'): { readonly line: number; readonly col: number };
  readonly mistakes: { readonly line: number; readonly text: string }[];
}

/** The position of a value in a description. */
export class Place {
  readonly source: Source;
  readonly path: Path;

  constructor(source: Source, path: Path = []) {
    this.source = source;
    this.path = path;
  }

  at(...steps: Path): Place {
    return new Place(this.source, [...this.path, ...steps]);
  }

  /** Resolves a file path that the description contains. If the description comes from an init file, the path is relative to that file. */
  resolvePath(path: string): string {
    const { file } = this.source;
    return file === undefined || isAbsolute(path) ? path : join(dirname(file), path);
  }

  /**
   * Formats a message, as in `init.yaml:3:17: topics.orders.partitions=0: must be ...`. @param value the value to show in the message, or
   * undefined to omit it
   */
  describe(value: unknown, problem: string, fix?: string, part: 'key' | 'value' = 'value'): string {
    const position = this.source.locate?.(this.path, part);
    const path = this.path.map((step, index) => (typeof step === 'number' ? `[${step}]` : index === 0 ? step : `.${step}`)).join('');
    const subject = value === undefined || path === '' ? path : `${path}=${formatValue(value, isSecret(this.path))}`;
    const sentences = [problem, fix].flatMap((text) => (text === undefined ? [] : /[.?]$/.test(text) ? text : `${text}.`));
    return [position && `${this.source.file}:${position.line}:${position.col}`, subject, sentences.join(' ')].filter(Boolean).join(': ');
  }

  /** Adds an error about this value to the errors that the description's {@link Source} collects. */
  report(value: unknown, problem: string, fix?: string, part: 'key' | 'value' = 'value'): undefined {
    this.source.mistakes.push({ line: this.source.locate?.(this.path, part).line ?? 0, text: this.describe(value, problem, fix, part) });
  }
}

/** True if the value at this path may be a password. The check also works for a malformed init description. */
function isSecret(path: Path): boolean {
  const [section, name] = path[0] === 'init' || path[0] === 'security' ? path.slice(1) : path;
  if (section === 'config') return /password|secret|jaas|keystore\.key$/i.test(String(name));
  return section === 'users';
}

function formatValue(value: unknown, isHidden: boolean): string {
  if (typeof value === 'object' && value !== null && !(value instanceof ExactNumber)) return '{…}';
  if (isHidden) return '"***"';
  return typeof value === 'string' ? JSON.stringify(shortText(value, maxValueLength)) : String(value);
}

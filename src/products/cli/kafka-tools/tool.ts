import { CliError } from '../cli-error.ts';
import { parseInteger } from '../integer-flag.ts';

/** A tool of Kafka's images, such as `kafka-topics`. */
export interface Tool {
  /** The supported options, without dashes and separated by spaces. An option that takes a value ends with `=`. */
  readonly options: string;
  /** Runs the tool. @returns the arguments of a kafka-lite-cluster command, if one must run afterwards to finish the work */
  run(args: ToolArguments): Promise<readonly string[] | undefined>;
}

/** An option or action that Kafka's tool may have, but ours does not. */
export class UnsupportedError extends CliError {
  constructor(what: string) {
    super(`${what} is not supported in this image`);
  }
}

/** The command line of a tool. As in Kafka, options may have one dash or two, and may be abbreviated. */
export class ToolArguments {
  /** The arguments that are neither options nor their values. */
  readonly words: string[] = [];
  readonly #values = new Map<string, string[]>();

  /** @param options as in {@link Tool.options} @throws CliError */
  constructor(args: readonly string[], options: string) {
    const takesValue = new Map(options.split(' ').map((option) => [option.replace('=', ''), option.endsWith('=')]));
    const rest = [...args];
    for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
      const [, dashes, typed, attached] = /^(--?)([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
      if (typed === undefined) {
        this.words.push(arg);
        continue;
      }
      const [name, other] = takesValue.has(typed) ? [typed] : [...takesValue.keys()].filter((option) => option.startsWith(typed));
      if (name === undefined || other !== undefined) throw new UnsupportedError(`${dashes}${typed}`);
      const value = takesValue.get(name) ? (attached ?? rest.shift()) : (attached ?? '');
      if (value === undefined) throw new CliError(`--${name} needs a value.`);
      this.#values.set(name, [...this.all(name), value]);
    }
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  /** Returns all values of an option that has several names. */
  all(...names: string[]): string[] {
    return names.flatMap((name) => this.#values.get(name) ?? []);
  }

  /**
   * Like {@link all}, for an option with one value. @throws CliError if the option has several values, so that no value is silently ignored
   */
  get(...names: string[]): string | undefined {
    const [value, other] = new Set(this.all(...names));
    if (other !== undefined) throw new CliError(`--${names[0]} is given more than once. Run one command for each value.`);
    return value;
  }

  /** @throws CliError if the option is missing */
  require(...names: string[]): string {
    const value = this.get(...names);
    if (value === undefined) throw new CliError(`--${names[0]} is missing.`);
    return value;
  }

  /** @throws CliError if the value is not a number of 0 or more */
  count(name: string): number | undefined {
    const value = this.get(name);
    return value === undefined ? undefined : parseCount(`--${name}`, value);
  }

  /** Returns the entry of `actions` whose key was given as an option. @throws CliError unless exactly one of these options was given */
  action<T>(actions: Readonly<Record<string, T>>): T {
    const [name, other] = Object.keys(actions).filter((action) => this.has(action));
    if (name === undefined || other !== undefined) throw new CliError(`Use exactly one of --${Object.keys(actions).join(', --')}.`);
    return actions[name]!;
  }
}

/** @throws CliError if the text is not a number of 0 or more */
export function parseCount(what: string, text = ''): number {
  const count = parseInteger(text);
  if (count === undefined) throw new CliError(`${what} must be a number, but is "${text}".`);
  return count;
}

/** Parses `name=value` pairs. A value may be in square brackets, as in `cleanup.policy=[compact,delete]`. @throws CliError */
export function parsePairs(pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const [, name, value] = /^\s*([^=\s]+)\s*=(.*)$/s.exec(pair) ?? [];
      // Omit the text from the error, because it may be a password.
      if (name === undefined) throw new CliError('Write each setting as name=value.');
      return [name, value!.replace(/^\[(.*)\]$/s, '$1')];
    }),
  );
}

/** Splits a text at the commas outside square brackets. */
export function splitList(text = ''): string[] {
  return text.match(/(?:\[[^\]]*\]|[^,])+/g) ?? [];
}

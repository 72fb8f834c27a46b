import type { CheckedName, ConfigTexts } from '#metadata';
import { type Disk, DiskError, type Environment } from '#platform';
import { decodeText, parsePassword, splitList } from '#text';
import { InvalidInputError, type UserError } from '#util';

/** The user's own settings, from variables, files and flags. */
export interface MergedSettings {
  /** Setting values by Kafka's setting name. */
  readonly properties: Map<string, string>;
  /** The flag, file or environment variable of each setting, for error messages. */
  readonly sources: ReadonlyMap<string, string>;
}

/** A part of the set-up that a broker cannot support, and the Compose file lines that fix it. */
interface Problem {
  readonly text: string;
  readonly lines: readonly string[];
}

/**
 * The variables, files and settings of one broker. The conventions of other Kafka images, such as default values and paths, are applied to
 * this object. A convention only fills in missing settings, so the user's own settings always win.
 */
export class SetUp {
  readonly disk: Disk;
  readonly notes: string[] = [];
  /** The settings that were filled in by the conventions of other Kafka images, each with its source. */
  readonly filled = new Map<string, { readonly value: string; readonly source: string }>();
  readonly #environment: Environment;
  readonly #own: MergedSettings;
  readonly #problems: Problem[] = [];

  constructor(own: MergedSettings, environment: Environment, disk: Disk) {
    this.#own = own;
    this.#environment = environment;
    this.disk = disk;
  }

  /**
   * Whether the container's settings were written for Bitnami's image. Only essential settings, such as the listeners, are checked for the
   * prefix `KAFKA_CFG_`. Settings for other images sometimes include minor `KAFKA_CFG_` variables, which have no effect there.
   */
  get isForBitnami(): boolean {
    const names = ['listeners', 'advertised.listeners', 'zookeeper.connect', 'process.roles'];
    return names.some((name) => this.variable(`KAFKA_CFG_${toVariableSuffix(name)}`)) || 'ALLOW_PLAINTEXT_LISTENER' in this.#environment;
  }

  /** The value of `zookeeper.connect`. Our brokers do not have this setting. */
  get zooKeeper(): string | undefined {
    return this.variable('KAFKA_ZOOKEEPER_CONNECT') ?? this.variable('KAFKA_CFG_ZOOKEEPER_CONNECT') ?? this.get('zookeeper.connect');
  }

  /** The value of a variable; undefined if it is missing or empty. */
  variable(name: string): string | undefined {
    return this.#environment[name]?.trim() || undefined;
  }

  /** The names of the variables that match a pattern and have a value. */
  variablesLike(pattern: RegExp): string[] {
    return Object.keys(this.#environment).filter((name) => pattern.test(name) && this.variable(name) !== undefined);
  }

  /**
   * Returns the content of the file that the variable NAME_FILE points to. If NAME_FILE is not set, returns the value of the variable NAME.
   */
  secret(name: string): string | undefined {
    const path = this.variable(`${name}_FILE`);
    const text = path === undefined ? this.variable(name) : this.readRequired(path, `${name}_FILE`);
    return text && parsePassword(text).password;
  }

  /** The value of a setting; undefined if it is missing or empty. */
  get<Name extends string>(name: CheckedName<Name> | 'zookeeper.connect'): string | undefined {
    return (this.#own.properties.get(name) ?? this.filled.get(name)?.value)?.trim() || undefined;
  }

  /** The user's own settings. */
  get own(): ConfigTexts {
    return this.#own.properties;
  }

  /** Sets a setting, unless it already has a value. @param source the variable or file that the value comes from, for error messages */
  fill(name: string, value: string | undefined, source: string): void {
    if (value !== undefined && !this.#own.properties.has(name) && !this.filled.has(name)) this.filled.set(name, { value, source });
  }

  /** The variable, file or flag that a setting comes from. For a missing setting, the variable that would set it. */
  sourceOf(name: string): string {
    return this.#own.sources.get(name) ?? this.filled.get(name)?.source ?? this.variableOf(name);
  }

  /** The variable that sets a setting, for a line that the user can paste into a Compose file. */
  variableOf(name: string): string {
    const source = this.#own.sources.get(name);
    return source?.startsWith('KAFKA_') ? source : `KAFKA_${this.isForBitnami ? 'CFG_' : ''}${toVariableSuffix(name)}`;
  }

  /** The security protocols of this node's listeners and of the controller listeners, by name. */
  protocols(): Map<string, string> {
    const pairs = splitList(this.get('listener.security.protocol.map')).map((entry) => entry.toUpperCase().split(/\s*:\s*/));
    const map = new Map(pairs as [string, string][]);
    const own = splitList(this.get('listeners')).map((entry) => entry.split(':')[0]!);
    const interBroker = this.get('security.inter.broker.protocol') ?? 'PLAINTEXT';
    const names = [...(own.length > 0 ? own : [interBroker]), ...splitList(this.get('controller.listener.names'))];
    return new Map(names.map((name) => [name, map.get(name) ?? (/^(SASL_)?(SSL|PLAINTEXT)$/.test(name) ? name : interBroker)]));
  }

  /** The advertised address of the inter-broker listener. The host is empty if the settings do not name one. */
  interBrokerAddress(): { host: string; port: string } {
    const name = this.get('inter.broker.listener.name') ?? this.get('security.inter.broker.protocol') ?? 'PLAINTEXT';
    const entries = splitList(this.get('advertised.listeners') ?? this.get('listeners'));
    const [, host = '', port = '9092'] =
      /:\/\/(.*):(\d+)$/.exec(entries.find((entry) => entry.startsWith(`${name}:`)) ?? entries[0] ?? '') ?? [];
    return { host: host === '0.0.0.0' ? '' : host, port };
  }

  /** The text of a file; undefined if there is no such file, or it cannot be read. */
  read(path: string): string | undefined {
    try {
      return decodeText(this.disk.readFile(path), path);
    } catch (error) {
      if (error instanceof DiskError) return undefined;
      throw error;
    }
  }

  /** Reads a required file. If the file cannot be read, records a set-up error that names `source`, and returns undefined. */
  readRequired(path: string, source: string): string | undefined {
    const text = this.read(path);
    if (text === undefined) this.refuse(`${source}: cannot read ${path}. Mount the file, and let this user read it.`);
    return text;
  }

  /** Records a problem that prevents the broker from starting. {@link refusal} reports all problems together. */
  refuse(text: string, ...lines: string[]): void {
    if (!this.#problems.some((problem) => problem.text === text)) this.#problems.push({ text, lines });
  }

  /** One error that lists all problems; undefined if there are none. */
  refusal(): UserError | undefined {
    const [first, ...others] = this.#problems;
    if (first === undefined) return undefined;
    if (others.length === 0 && first.lines.length === 0) return new InvalidInputError(first.text);
    const help = this.#problems.map(({ text, lines }) => `\n${[`- ${text}`, ...lines.map((line) => `      ${line}`)].join('\n')}`);
    return new InvalidInputError('The broker cannot run with these settings. Change the following:', { help: help.join('\n') });
  }
}

function toVariableSuffix(name: string): string {
  return name.toUpperCase().replaceAll('_', '__').replaceAll('-', '___').replaceAll('.', '_');
}

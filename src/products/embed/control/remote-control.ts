import { toJsonInteger } from '#http/json.ts';
import { builtInTypeOf, isBytes } from '#util';
import { OptionError } from '../arguments/option-error.ts';
import { checkedElsewhere, integer, options } from '../arguments/rules.ts';
import type { Injection } from '../faults/fault.ts';
import type { KafkaCluster } from '../kafka-cluster.ts';
import type { RemoteOperation } from '../methods/definitions.ts';

/** Above this number of injections, the oldest is removed and forgotten. */
const maxInjections = 1000;

/** Calls the operations of a cluster with JSON values, for `test-cluster` and for the control port. */
export class RemoteControl {
  readonly #cluster: KafkaCluster;
  /** The faults that were injected here, by their numbers. */
  readonly injections = new Map<number, Injection>();
  #nextInjection = 0;

  constructor(cluster: KafkaCluster) {
    this.#cluster = cluster;
  }

  /**
   * Runs an operation. Resolves when clients can see its effect.
   * @param input a JSON object. A key with the value null counts as missing
   * @param signal ends an operation that waits for a condition
   * @returns a JSON value, or undefined
   * @throws OptionError that names the key and its value; the errors of the library's method
   */
  async call(operation: RemoteOperation, input: Readonly<Record<string, unknown>>, signal?: AbortSignal): Promise<unknown> {
    const given = withoutNulls(input);
    // Leave topics and schemas alone, because their keys are names.
    for (const [key, value] of Object.entries(given))
      if (builtInTypeOf(value) === 'Object' && !operation.fileKeys?.includes(key)) given[key] = withoutNulls(value as object);
    const args = readArguments(operation, given);
    const target = this.#targetOf(operation, given);
    const member: unknown = Reflect.get(target, operation.method);
    if (operation.waits) args.push({ ...(args.pop() as object), signal });
    const result: unknown = await (typeof member === 'function' ? Reflect.apply(member, target, args) : member);
    return operation.name === 'inject' ? this.#register(result as Injection) : toJsonValue(result);
  }

  #targetOf({ target }: RemoteOperation, input: Readonly<Record<string, unknown>>): object {
    if (target === 'cluster' || target === 'waitFor') return target === 'cluster' ? this.#cluster : this.#cluster.waitFor;
    integer(target === 'broker' ? 1 : 0)(input[target], target);
    const id = input[target] as number;
    const found = target === 'broker' ? this.#cluster.broker(id) : this.injections.get(id);
    if (found === undefined) throw new OptionError(target, id, 'is unknown', 'Use a number that inject has returned');
    return found;
  }

  #register(injection: Injection): number {
    const number = this.#nextInjection++;
    this.injections.set(number, injection);
    this.injections.get(number - maxInjections)?.remove();
    this.injections.delete(number - maxInjections);
    return number;
  }
}

function withoutNulls(input: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(input).filter(([, value]) => value !== null));
}

/** Checks the keys of a JSON object, and converts them to the arguments of the operation's method. @throws OptionError */
function readArguments({ target, parameters, keys, fields }: RemoteOperation, input: Readonly<Record<string, unknown>>): unknown[] {
  const rules = fields ?? Object.fromEntries(Object.entries(parameters).map(([name, rule]) => [keys?.[name] ?? name, rule]));
  const namesTarget = target === 'broker' || target === 'injection';
  options<Record<string, unknown>>({ ...rules, ...(namesTarget && { [target]: checkedElsewhere }) })(input, '');
  if (fields !== undefined) return [Object.fromEntries(Object.entries(input).filter(([key]) => key in fields))];
  return Object.entries(rules).map(([key, rule]) => {
    rule(input[key], key);
    return input[key];
  });
}

/** Converts bytes to Base64, and 64-bit integers to numbers, or to strings if a number would round them. */
function toJsonValue(value: unknown): unknown {
  if (typeof value === 'bigint') return toJsonInteger(value);
  if (isBytes(value)) return Buffer.from(value).toString('base64');
  if (Array.isArray(value)) return value.map(toJsonValue);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, toJsonValue(each)]));
}

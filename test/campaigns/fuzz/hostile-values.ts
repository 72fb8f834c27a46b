import type { SeededRandom } from '#platform';
import { type Message, zeroUuid } from '#protocol';
import type { Change, SpecialValue, Value } from './request.ts';

type Field = Message['fields'][string];

/** Stands for an unpaired surrogate, which is invalid in UTF-8. JavaScript cannot encode one, so the request encoder inserts its bytes. */
export const surrogateMarker = '\ue000';

const integers: Readonly<Record<string, { bits: bigint; signed: boolean }>> = {
  int8: { bits: 8n, signed: true },
  int16: { bits: 16n, signed: true },
  int32: { bits: 32n, signed: true },
  int64: { bits: 64n, signed: true },
  uint16: { bits: 16n, signed: false },
};
/**
 * Topic names have at most 249 characters, and other strings 32,767 bytes. V8 hashes strings of more than 16,383 characters by their length
 * only, so a map with such keys becomes a list.
 */
export const nameLengths = [249, 250, 16_384, 32_767];
const longTexts = [...nameLengths, 1_000];
export const hostileTexts = [
  '',
  ' ',
  '.',
  '..',
  '../../etc/passwd',
  'a\0b',
  '\r\nInjected: yes',
  '\u0001\u001b[2J',
  `bad${surrogateMarker}text`,
  '\u{1f4a9}',
  '*',
  '(a+)+$',
  '[',
  '-1',
  '0',
  '1e308',
  'true',
  '__proto__',
  'constructor',
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
  '__cluster_metadata',
  'unknown-topic',
  'fuzz-1',
  'group-1',
  'transaction-1',
  'localhost:1',
  '255.255.255.255',
];
const uuids = [zeroUuid, 'AAAAAAAAAAAAAAAAAAAAAQ', 'AAAAAAAAAAAAAAAAAAAAAg', '_____________________w'];
const errors = ['NONE', 'UNKNOWN_SERVER_ERROR', 'NOT_CONTROLLER', 'CORRUPT_MESSAGE'];
const repetitions = [2, 2, 3, 100, 100, 1_000, 5_000, 60_000];
const maxElements = 80_000;

export function pick<T>(random: SeededRandom, values: readonly T[]): T {
  return values[random.below(values.length)]!;
}

/** Returns a field value that no ordinary client would send. It can be encoded, unless an array has too many elements. */
export function hostileValue(random: SeededRandom, field: Field, current: Value, isNullable: boolean): Value {
  if (isNullable && random.chance(0.15)) return null;
  const integer = integers[field.kind];
  if (integer !== undefined) return hostileInteger(random, integer.bits, integer.signed);
  switch (field.kind) {
    case 'bool':
      return current !== true;
    case 'float64':
      return special({ $: 'float64', value: pick(random, ['NaN', 'Infinity', '-Infinity', '-0', '1e308', '-1']) });
    case 'string':
      return random.chance(0.25)
        ? special({ $: 'text', of: pick(random, ['x', '.', 'é']), count: pick(random, longTexts) })
        : pick(random, hostileTexts);
    case 'uuid':
      return random.chance(0.5) ? pick(random, uuids) : random.uuid();
    case 'errorCode':
      return pick(random, errors);
    case 'bytes':
    case 'records':
      return special({ $: 'bytes', base64: random.bytes(random.below(100)).toString('base64'), count: pick(random, [0, 1, 1, 1, 10_000]) });
    case 'array':
      return hostileArray(random, current, field.element!.kind);
    default:
      return current;
  }
}

function hostileInteger(random: SeededRandom, bits: bigint, signed: boolean): Value {
  const max = (1n << (signed ? bits - 1n : bits)) - 1n;
  const min = signed ? -max - 1n : 0n;
  const power = 1n << BigInt(random.below(Number(bits) - 1));
  const value = pick(random, [min, min + 1n, max, max, max - 1n, signed ? -1n : max, 0n, 1n, 2n, power, power - 1n]);
  return bits === 64n ? special({ $: 'int64', value: String(value) }) : Number(value);
}

/** Repeats the first element, so that the request lists the same topic, or thousands of topics. */
function hostileArray(random: SeededRandom, current: Value, elementKind: Field['kind']): Value {
  if (!Array.isArray(current) || current.length === 0 || random.chance(0.2)) return [];
  const count = pick(random, repetitions);
  const first = current[0]! as { $?: Value; of?: Value };
  // Clone the element, because a later mutation of the original could add a `repeat` and exceed `maxElements`.
  const of = structuredClone(first?.$ === 'repeat' ? first.of! : current[0]!);
  return count * countElements(of) > maxElements ? [of, of] : repeated(of, count, random.chance(0.5) && elementKind !== 'int8');
}

function countElements(value: Value): number {
  if (value === null || typeof value !== 'object') return 1;
  const { $, count, of } = value as { $?: Value; count?: number; of?: Value };
  if ($ === 'repeat') return count! * countElements(of!);
  return Object.values(value).reduce((sum: number, each) => sum + countElements(each), 1);
}

/** Returns bytes to overwrite, mostly with counts or lengths that are negative or too large. Half of the positions are near the start. */
export function hostileChanges(random: SeededRandom, from: number): Change[] {
  return Array.from({ length: 1 + random.below(3) }, () => ({
    at: from + random.below(random.chance(0.5) ? 40 : 2_000),
    hex: pick(random, [
      'ff',
      '00',
      '7f',
      '80',
      'ffffffff',
      '7fffffff',
      '80000000',
      '0000ffff',
      'ffffffff0f',
      '7fff',
      random.bytes(2).toString('hex'),
    ]),
  }));
}

/** Returns a long name that starts like `current`, so that the same ACLs apply to it. */
export function longName(current: Value, length: number): Value {
  return special({ $: 'name', prefix: typeof current === 'string' ? current.slice(0, 20) : '', length });
}

export function repeated(of: Value, count: number, isNumbered: boolean): Value[] {
  return [special({ $: 'repeat', of, count, isNumbered })];
}

export function special(value: SpecialValue): Value {
  return value as Value;
}

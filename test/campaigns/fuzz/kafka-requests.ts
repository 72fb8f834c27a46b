import { listHandlers } from '#broker/testing.ts';
import type { SeededRandom } from '#platform';
import { type Api, allApis, includesVersion, type Message, zeroUuid } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { produce } from '#protocol/apis/produce.ts';
import { typicalRequest } from '../../support/typical-requests.ts';
import { hostileChanges, hostileValue, longName, nameLengths, pick, repeated, special } from './hostile-values.ts';
import { maxValuesPerField, rememberedField } from './known-values.ts';
import type { KafkaRequest, Value } from './request.ts';
import { fuzzGroups, fuzzTopics, fuzzTransactionalIds, wideTopic } from './users.ts';

type Field = Message['fields'][string];

type KafkaContent = Pick<KafkaRequest, 'api' | 'version' | 'body'>;

/** The request handlers of a broker. They list the supported APIs and versions. */
export const handlers = await listHandlers();
export const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
/** Valid values for fields that are null in typical requests. Group members send these fields when they join. */
const optionalValues: Readonly<Record<string, Value>> = {
  subscribedTopicNames: ['fuzz-1', 'fuzz-2'],
  subscribedTopicRegex: 'fuzz-.*',
  serverAssignor: 'uniform',
  topicPartitions: [],
  instanceId: 'instance-1',
  groupInstanceId: 'instance-1',
  rackId: 'rack-1',
};
/** Possible numbers of hostile fields in a request. Repeated numbers are more likely. */
const mutationCounts = [0, 1, 1, 1, 1, 2, 2, 3, 8];
/** These APIs have the most complicated requests, and are sent more often than the others. */
const frequentApis: readonly Api[] = [produce, fetch];
const frequentHandlers = handlers.filter(({ api }) => frequentApis.includes(api));
/** Numbers of elements in a huge list. A request may have 100,000 elements in all its lists together. */
const hugeCounts = [20_000, 30_000, 45_000, 99_000, 1_000_000];
/** Total sizes of the long names in a request. */
const nameBytes = [1_000_000, 2_000_000, 4_000_000, 8_000_000, 25_000_000];

/** A field of a request whose value can be replaced with a hostile one. */
interface Site {
  readonly field: Field;
  readonly isNullable: boolean;
  readonly holder: { [key: string]: Value };
  readonly key: string;
  /** The lists that contain the field, the outermost first. */
  readonly lists: readonly Site[];
}

/** Returns a realistic request for a random API and version, with a few hostile fields. */
export function generateKafkaRequest(random: SeededRandom): KafkaContent {
  const { request, sites } = realisticRequest(random);
  for (let left = pick(random, mutationCounts); left > 0 && sites.length > 0; left--) {
    const { field, isNullable, holder, key } = pick(random, sites);
    holder[key] = hostileValue(random, field, holder[key]!, isNullable);
  }
  return request;
}

/** Returns a request in which one string is a long name. With `isRepeated`, a list around it has many different names. */
export function generateLongNames(random: SeededRandom, isRepeated: boolean): KafkaContent {
  const listsOf = (site: Site) => (site.field.kind === 'array' ? [...site.lists, site] : site.lists);
  const { request, site } = pickSite(random, (each) => isText(each) && (!isRepeated || listsOf(each).length > 0));
  const length = pick(random, nameLengths);
  setLongName(site, length);
  if (isRepeated) repeatElement(pick(random, listsOf(site)), Math.min(30_000, Math.floor(pick(random, nameBytes) / length)), true);
  return request;
}

/** Returns a request with a huge list of small elements. Often a name outside the list is long, as for a topic with many partitions. */
export function generateHugeList(random: SeededRandom): KafkaContent {
  const { request, site, sites } = pickSite(random, isList);
  const names = sites.filter((each) => isText(each) && each !== site && each.lists.every((list) => site.lists.includes(list)));
  if (names.length > 0 && random.chance(0.6)) setLongName(pick(random, names), pick(random, nameLengths));
  const count = pick(random, hugeCounts);
  repeatElement(site, count, count < 100_000 && site.field.element!.kind !== 'int8' && random.chance(0.8));
  return request;
}

function isList({ field, holder, key }: Site): boolean {
  return field.kind === 'array' && (holder[key] as Value[] | null)?.[0] !== undefined;
}

/** True for a string, and for a list of strings. */
function isText({ field }: Site): boolean {
  return (field.element ?? field).kind === 'string';
}

function setLongName({ field, holder, key }: Site, length: number): void {
  const name = longName([holder[key]!].flat()[0] ?? null, length);
  holder[key] = field.kind === 'array' ? [name] : name;
}

function repeatElement({ holder, key }: Site, count: number, isNumbered: boolean): void {
  holder[key] = repeated((holder[key] as Value[])[0]!, count, isNumbered);
}

/** Generates realistic requests until one has a suitable field. */
function pickSite(random: SeededRandom, isSuitable: (site: Site) => boolean): { request: KafkaContent; site: Site; sites: Site[] } {
  for (;;) {
    const { request, sites } = realisticRequest(random, 'for an attack');
    const suitable = sites.filter(isSuitable);
    if (suitable.length > 0) return { request, site: pick(random, suitable), sites };
  }
}

function realisticRequest(random: SeededRandom, purpose?: 'for an attack'): { request: KafkaContent; sites: Site[] } {
  const { api, version } = pickVersion(random);
  const generator = new RequestGenerator(random, version, purpose === undefined);
  const body = generator.struct(api.request.fields, typicalBody(random, api, version, purpose === undefined ? 0 : 0.3), []);
  return { request: { api: api.name, version, body }, sites: generator.sites };
}

/** Picks an API and a version. The broker does not support a few of them. */
function pickVersion(random: SeededRandom): { api: Api; version: number } {
  const handler = pick(random, random.chance(0.1) ? frequentHandlers : handlers);
  const isSupported = random.chance(0.97);
  const api = isSupported ? handler.api : pick(random, [...allApis.values()]);
  // Brokers advertise Produce from version 0, but only support it from version 3.
  const { min, max } = isSupported
    ? { ...handler.versions, min: Math.max(handler.versions.min, api.request.versions.min) }
    : api.request.versions;
  return { api, version: min + random.below(max - min + 1) };
}

function typicalBody(random: SeededRandom, api: Api, version: number, wideChance: number): Record<string, unknown> {
  return typicalRequest(api, version, {
    topic: random.chance(wideChance) ? wideTopic.name : pick(random, fuzzTopics),
    topicId: zeroUuid,
    group: pick(random, fuzzGroups),
    transactionalId: pick(random, fuzzTransactionalIds),
    brokerId: 1 + random.below(3),
  }) as Record<string, unknown>;
}

/** Converts a typical request to JSON, with values from earlier responses. Lists the fields that can be replaced. */
class RequestGenerator {
  readonly #random: SeededRandom;
  readonly #version: number;
  readonly #hasHostileBatches: boolean;
  readonly sites: Site[] = [];

  constructor(random: SeededRandom, version: number, hasHostileBatches: boolean) {
    this.#random = random;
    this.#version = version;
    this.#hasHostileBatches = hasHostileBatches;
  }

  struct(fields: Message['fields'], typical: Record<string, unknown>, lists: readonly Site[]): { [field: string]: Value } {
    const holder: { [field: string]: Value } = {};
    for (const [key, field] of Object.entries(fields)) {
      if (!includesVersion(field.versions, this.#version)) continue;
      const site = {
        field,
        holder,
        key,
        lists,
        isNullable: field.nullable !== undefined && includesVersion(field.nullable, this.#version),
      };
      holder[key] = this.#value(key, field, typical[key], field.kind === 'array' ? [...lists, site] : lists);
      this.sites.push(site);
    }
    return holder;
  }

  #value(name: string, field: Field, typical: unknown, lists: readonly Site[]): Value {
    if (field.kind === 'records' && this.#hasHostileBatches) return this.#batch();
    if (name === 'requestData') return special({ $: 'request', ...generateKafkaRequest(this.#random) });
    if (typical === null) return this.#random.chance(0.5) ? null : structuredClone(optionalValues[name] ?? null);
    if (field.kind === 'struct') return this.struct(field.fields!, typical as Record<string, unknown>, lists);
    if (field.kind === 'array') return (typical as unknown[]).map((element) => this.#value(name, field.element!, element, lists));
    const otherwise = toValue(typical);
    const known = rememberedField(name);
    if (known === undefined || this.#random.chance(0.2)) return otherwise;
    return this.#known(known, otherwise);
  }

  /** Uses the newest value half of the time, so that the values of different fields often come from the same response. */
  #known(field: string, otherwise: Value): Value {
    const age = this.#random.chance(0.5) ? 0 : this.#random.below(maxValuesPerField);
    return special({ $: 'known', field, age, otherwise });
  }

  /** Returns a record batch, half of the time with changed header or record bytes. */
  #batch(): Value {
    const random = this.#random;
    const isIdempotent = random.chance(0.4);
    const noId = special({ $: 'int64', value: '-1' });
    return special({
      $: 'batch',
      records: pick(random, [0, 1, 1, 2, 10, 5_000]),
      valueBytes: pick(random, [0, 10, 10, 1_000, 200_000]),
      compression: pick(random, codecs),
      isTransactional: isIdempotent && random.chance(0.5),
      producerId: isIdempotent ? this.#known('producerId', noId) : noId,
      producerEpoch: isIdempotent ? this.#known('producerEpoch', -1) : -1,
      baseSequence: isIdempotent ? pick(random, [0, 0, 1, 0x7fffffff, -1]) : -1,
      changes: random.chance(0.5) ? hostileChanges(random, pick(random, [0, 8, 21, 57, 61])) : [],
    });
  }
}

function toValue(typical: unknown): Value {
  if (typeof typical === 'bigint') return special({ $: 'int64', value: String(typical) });
  if (Buffer.isBuffer(typical)) return special({ $: 'bytes', base64: typical.toString('base64'), count: 1 });
  return typical as Value;
}

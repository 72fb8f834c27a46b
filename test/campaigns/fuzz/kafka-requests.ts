import { createHandlers } from '#broker/handlers.ts';
import type { SeededRandom } from '#platform';
import { type Api, allApis, includesVersion, type Message, zeroUuid } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { produce } from '#protocol/apis/produce.ts';
import { typicalRequest } from '../../support/typical-requests.ts';
import { hostileChanges, hostileValue, pick, special } from './hostile-values.ts';
import { maxValuesPerField, rememberedField } from './known-values.ts';
import type { Value } from './request.ts';

type Field = Message['fields'][string];

/** The topics, groups and transactional ids that requests name. Some requests create them, others delete them. */
export const fuzzTopics = ['fuzz-1', 'fuzz-2', 'fuzz-3', 'fuzz-4'];
const groups = ['group-1', 'group-2', 'group-3'];
const transactionalIds = ['transaction-1', 'transaction-2'];
/** The request handlers of a broker. They list the supported APIs and versions. */
export const handlers = createHandlers(() => {
  throw new Error('a request handler was called, but the fuzzer only lists the handlers');
});
const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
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

/** A field of a request whose value can be replaced with a hostile one. */
interface Site {
  readonly field: Field;
  readonly isNullable: boolean;
  readonly holder: { [key: string]: Value };
  readonly key: string;
}

/** Returns a realistic request for a random API and version, with a few hostile fields. */
export function generateKafkaRequest(random: SeededRandom): { api: string; version: number; body: Value } {
  const { api, version } = pickVersion(random);
  const sites: Site[] = [];
  const body = new RequestGenerator(random, version, sites).struct(api.request.fields, typicalBody(random, api, version));
  for (let left = pick(random, mutationCounts); left > 0 && sites.length > 0; left--) {
    const { field, isNullable, holder, key } = pick(random, sites);
    holder[key] = hostileValue(random, field, holder[key]!, isNullable);
  }
  return { api: api.name, version, body };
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

function typicalBody(random: SeededRandom, api: Api, version: number): Record<string, unknown> {
  return typicalRequest(api, version, {
    topic: pick(random, fuzzTopics),
    topicId: zeroUuid,
    group: pick(random, groups),
    transactionalId: pick(random, transactionalIds),
    brokerId: 1 + random.below(3),
  }) as Record<string, unknown>;
}

/** Converts a typical request to JSON, with values from earlier responses. Lists the fields that can be replaced. */
class RequestGenerator {
  readonly #random: SeededRandom;
  readonly #version: number;
  readonly #sites: Site[];

  constructor(random: SeededRandom, version: number, sites: Site[]) {
    this.#random = random;
    this.#version = version;
    this.#sites = sites;
  }

  struct(fields: Message['fields'], typical: Record<string, unknown>): { [field: string]: Value } {
    const holder: { [field: string]: Value } = {};
    for (const [key, field] of Object.entries(fields)) {
      if (!includesVersion(field.versions, this.#version)) continue;
      holder[key] = this.#value(key, field, typical[key]);
      this.#sites.push({ field, holder, key, isNullable: field.nullable !== undefined && includesVersion(field.nullable, this.#version) });
    }
    return holder;
  }

  #value(name: string, field: Field, typical: unknown): Value {
    if (field.kind === 'records') return this.#batch();
    if (name === 'requestData') return special({ $: 'request', ...generateKafkaRequest(this.#random) });
    if (typical === null) return this.#random.chance(0.5) ? null : structuredClone(optionalValues[name] ?? null);
    if (field.kind === 'struct') return this.struct(field.fields!, typical as Record<string, unknown>);
    if (field.kind === 'array') return (typical as unknown[]).map((element) => this.#value(name, field.element!, element));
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

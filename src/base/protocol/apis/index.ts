import { privateApis } from '../extensions/private-apis.ts';
import type { Api } from '../schema/index.ts';
import * as apis from './all.ts';

/** All APIs of Apache Kafka 4.4.0, in the order of their API keys. */
export const allApis: ReadonlyMap<number, Api> = new Map(
  Object.values<Api>(apis)
    .sort((a, b) => a.key - b.key)
    .map((api) => [api.key, api]),
);

/** Returns the API of Apache Kafka or the private API with this key; undefined for an unknown key. */
export function apiByKey(key: number): Api | undefined {
  return allApis.get(key) ?? privateApis.get(key);
}

import { expect, test } from 'vitest';
import { allApis, apiByKey } from './index.ts';
import { removedApis } from './testing.ts';

test('each API key from 0 to 94 belongs to a current or a removed API', () => {
  const keys = [...allApis.keys(), ...removedApis.map(({ key }) => key)].sort((a, b) => a - b);

  expect(keys).toEqual(Array.from({ length: 95 }, (_, key) => key));
  for (const [key, api] of allApis) expect(api.key).toBe(key);
});

test('no two APIs have the same name', () => {
  expect(new Set([...allApis.values()].map((api) => api.name)).size).toBe(allApis.size);
});

test('apiByKey returns undefined for an unknown key', () => {
  expect(apiByKey(3)?.name).toBe('Metadata');
  expect(apiByKey(4)).toBeUndefined();
  expect(apiByKey(-1)).toBeUndefined();
});

test('only InitProducerId has an unstable latest version', () => {
  expect([...allApis.values()].filter((api) => api.latestVersionUnstable).map((api) => api.name)).toEqual(['InitProducerId']);
});

import { expect, test } from 'vitest';
import { EffectiveConfigs, emptyImage } from '#metadata';
import { readMemoryLimits, threadHeapBytesOf } from './memory-limits.ts';
import { readCleanerSettings } from './settings.ts';

const MiB = 1024 * 1024;
const configsWith = (properties: object) => new EffectiveConfigs({ nodeId: 1, properties: new Map(Object.entries(properties)) });

test.each([
  {
    because: 'memory.max.bytes overrides the available memory',
    properties: { 'memory.max.bytes': String(512 * MiB) },
    available: 64_000 * MiB,
    requests: 96,
    cache: 32,
    groups: 64,
  },
  {
    because: 'memory.max.bytes is above the limit of the container',
    properties: { 'memory.max.bytes': String(4096 * MiB) },
    available: 512 * MiB,
    requests: 96,
    cache: 32,
    groups: 64,
  },
  { because: 'the container has 1 GiB', properties: {}, available: 1024 * MiB, requests: 224, cache: 64, groups: 128 },
  { because: 'the default limits have a maximum', properties: {}, available: 64_000 * MiB, requests: 256, cache: 64, groups: 512 },
  {
    because: 'queued.max.request.bytes is set',
    properties: { 'queued.max.request.bytes': String(999 * MiB) },
    available: 512 * MiB,
    requests: 999,
    cache: 32,
    groups: 64,
  },
])(
  'the memory limits are $requests MiB for requests, $cache MiB for the batch cache, $groups MiB for groups: $because',
  ({ properties, available, requests, cache, groups }) => {
    const limits = readMemoryLimits(configsWith(properties), available);

    expect(limits).toMatchObject({
      requestBytes: requests * MiB,
      storage: { tailCacheBytes: cache * MiB },
      coordinatorBytes: groups * MiB,
    });
  },
);

test('the log cleaner gets at most an eighth of the memory', () => {
  const configs = configsWith({});

  expect(readCleanerSettings(configs, emptyImage, readMemoryLimits(configs, 256 * MiB)).dedupeBufferBytes).toBe(32 * MiB);
});

test.each([
  { mebibytes: 128, maxBytes: 5 * MiB, maxElements: 5_000 },
  { mebibytes: 192, maxBytes: 11_184_810, maxElements: 10_666 },
  { mebibytes: 512, maxBytes: 64 * MiB, maxElements: 64_000 },
  { mebibytes: 728, maxBytes: 100 * MiB, maxElements: 100_000 },
  { mebibytes: 1024, maxBytes: 100 * MiB, maxElements: 100_000 },
])('with $mebibytes MiB, a request may have $maxBytes bytes and $maxElements elements', ({ mebibytes, ...expected }) => {
  const configs = configsWith({ 'queued.max.request.bytes': String(MiB) });

  expect(readMemoryLimits(configs, mebibytes * MiB).largestRequest).toMatchObject(expected);
});

test.each([
  { mebibytes: 192, maxSchemaLength: 106_666, decompressionBytes: 40 * MiB, threadBytes: 24 * MiB },
  { mebibytes: 1024, maxSchemaLength: undefined, decompressionBytes: 224 * MiB, threadBytes: undefined },
])('with $mebibytes MiB, schemas are limited to $maxSchemaLength, and the record thread to $threadBytes', ({ mebibytes, ...expected }) => {
  const { largestRequest, decompressionBytes } = readMemoryLimits(configsWith({}), mebibytes * MiB);

  const threadBytes = threadHeapBytesOf(mebibytes * MiB);
  expect({ maxSchemaLength: largestRequest.maxSchemaLength, decompressionBytes, threadBytes }).toEqual(expected);
});

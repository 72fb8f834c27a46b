import { expect, test, vi } from 'vitest';
import { mockCgroupFiles } from '#platform/node/testing.ts';
import { containerMemoryNotes, containerMemoryPerBroker } from './container-memory.ts';
import { heapLimitEnvironment } from './heap-limit.ts';

const MiB = 1024 * 1024;
const limitTo = (bytes: number) => mockCgroupFiles({ '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/memory.max': `${bytes}\n` });
const propertiesWith = (configured?: number) => new Map(configured === undefined ? [] : [['memory.max.bytes', String(configured * MiB)]]);

test('a broker has no container limit if there is no cgroup', () => {
  mockCgroupFiles({});

  expect(containerMemoryPerBroker()).toBeUndefined();
});

test("a single broker gets the container's whole memory limit, and `up` divides the limit among its brokers and itself", () => {
  limitTo(640 * MiB);

  expect([containerMemoryPerBroker(), containerMemoryPerBroker(3)]).toEqual([640 * MiB, 192 * MiB]);
});

test.each([
  { limit: 127, count: undefined, message: 'is 127 MiB, but a broker needs 128 MiB to start, and 192 MiB' },
  { limit: 447, count: 3, message: 'is 447 MiB, but up --count=3 needs 448 MiB to start, and 640 MiB' },
])("the start fails with an error that says that the container's memory limit $message", ({ limit, count, message }) => {
  limitTo(limit * MiB);

  expect(() => containerMemoryPerBroker(count)).toThrow(message);
});

test("a broker warns if the container's memory limit is small, or if memory.max.bytes is above that limit", () => {
  expect(containerMemoryNotes(propertiesWith(), 128 * MiB)).toEqual([expect.stringContaining('Below 192 MiB')]);
  expect(containerMemoryNotes(propertiesWith(512), 192 * MiB)).toEqual([expect.stringContaining('has no effect')]);
  expect(containerMemoryNotes(propertiesWith(256), 256 * MiB - 4096)).toEqual([]);
});

test.each([
  { configured: undefined, own: '', expected: '--max-old-space-size=128 --max-semi-space-size=4' },
  { configured: 1024, own: '', expected: '--max-old-space-size=128 --max-semi-space-size=4' },
  { configured: 192, own: '', expected: '--max-old-space-size=112 --max-semi-space-size=3' },
  { configured: 128, own: '', expected: '--max-old-space-size=64 --max-semi-space-size=2' },
  { configured: undefined, own: '--max_semi_space_size=1', expected: '--max_semi_space_size=1 --max-old-space-size=128' },
  { configured: undefined, own: '--max-old-space-size=900 --max-semi-space-size=4', expected: undefined },
])(
  'in a 256 MiB container, memory.max.bytes of $configured MiB and NODE_OPTIONS $own result in the options $expected',
  ({ configured, own, expected }) => {
    vi.stubEnv('NODE_OPTIONS', own);

    expect(heapLimitEnvironment(propertiesWith(configured), 256 * MiB)?.NODE_OPTIONS).toBe(expected);
  },
);

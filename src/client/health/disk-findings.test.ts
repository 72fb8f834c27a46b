import { expect, test } from 'vitest';
import { type DirectoryStatus, directoryFindings } from './disk-findings.ts';

const healthyDirectory: DirectoryStatus = {
  broker: 1,
  path: '/data',
  isOffline: false,
  isCordoned: false,
  freeBytes: 60e9,
  totalBytes: 100e9,
};

test.each([
  { state: {}, expected: 'ok Disk of broker 1: /data (60 of 100 GB free)' },
  { state: { freeBytes: 3e9 }, expected: 'warn Disk of broker 1: /data is almost full (3.00 of 100 GB free)' },
  {
    state: { freeBytes: 2e6, totalBytes: 60e6, isCordoned: true },
    expected: 'fail Disk of broker 1: /data is full or hangs (0.00 of 0.06 GB free)',
  },
  {
    state: { hasSlowDisk: true },
    expected: 'warn Disk of broker 1: /data is much slower than the disks of the other brokers (60 of 100 GB free)',
  },
  { state: { isOffline: true }, expected: 'fail Disk of broker 1: /data is offline' },
  { state: { freeBytes: undefined, totalBytes: undefined }, expected: 'ok Disk of broker 1: /data' },
])('doctor reports the disk of a broker as "$expected"', ({ state, expected }) => {
  const [finding] = directoryFindings([{ ...healthyDirectory, ...state }]);

  expect(`${finding!.level} ${finding!.what}: ${finding!.seen}`).toBe(expected);
  expect(finding!.advice === undefined).toBe(finding!.level === 'ok');
});

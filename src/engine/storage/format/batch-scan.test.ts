import { expect, test, vi } from 'vitest';
import { startWorld } from '../testing.ts';
import { findValidBatchAfter } from './batch-scan.ts';

test('the search for a valid batch ends if the file has become shorter', () => {
  const file = startWorld().disk.open('/shortened.log', 'create');
  file.write([Buffer.alloc(100)], 0);
  const readNow = file.readNow.bind(file);
  // A timeout cannot stop a synchronous loop.
  const reads = vi.spyOn(file, 'readNow').mockImplementation((position, length) => {
    expect(reads.mock.calls.length).toBeLessThan(10);
    return readNow(position, length);
  });

  expect(findValidBatchAfter(file, 0, 200, 0n)).toBeUndefined();
});

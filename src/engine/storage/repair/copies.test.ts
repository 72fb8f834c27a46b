import { expect, test } from 'vitest';
import { EpochCache } from '../format/epoch-cache.ts';
import { batchOf } from '../testing.ts';
import { verifyCopy } from './copies.ts';

const at = (offset: number, leaderEpoch = 1) => batchOf([`value ${offset}`], { baseOffset: BigInt(offset), leaderEpoch });
const purged = expect.stringContaining('were purged');
const all = [at(2), at(3), at(4)];

test.each([
  { source: 'has the same batches', batches: all, hasGaps: false, expected: 'original 2,3,4' },
  { source: 'has another leader epoch', batches: [at(2, 0)], expected: undefined },
  { source: 'is damaged', batches: [at(2).fill(1, 68, 69)], expected: undefined },
  {
    source: 'has a batch that ends after the range',
    batches: [batchOf(['a', 'b'], { baseOffset: 4n, leaderEpoch: 1 })],
    expected: 'one of its batches reaches beyond these offsets',
  },
  { source: 'is compacted further', batches: [], expected: 'equivalent ' },
  { source: 'may have purged a tombstone there', batches: [], purgedThere: 4n, expected: purged },
  { source: 'is compacted less', batches: all, expected: 'equivalent 2,3,4' },
  { source: 'may have a value whose tombstone is purged here', batches: all, purgedHere: 9n, expected: purged },
  { source: 'has the damaged batch among others', batches: all, purgedHere: 9n, head: at(3).fill(1, 68, 69), expected: 'original 3' },
])(
  'if a copy $source, a repair uses it only when that is safe (S10)',
  ({ batches, hasGaps = true, purgedHere = 0n, purgedThere = 0n, head, expected }) => {
    const range = { startOffset: 2n, endOffset: 5n, head, originalBytes: head?.length };
    const copy = { startOffset: 0n, endOffset: 9n, records: Buffer.concat(batches), purgedOffset: purgedThere };

    const patch = verifyCopy(copy, range, { epochs: new EpochCache([{ epoch: 1, startOffset: 0n }]), hasGaps, purgedOffset: purgedHere });

    expect(typeof patch === 'object' ? `${patch.kind} ${patch.batches.map(({ baseOffset }) => baseOffset)}` : patch).toEqual(expected);
  },
);

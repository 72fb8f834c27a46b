import { expect, test } from 'vitest';
import { encodeMessage, RecordBatch, zeroUuid } from '#protocol';
import { votersRecord } from '#protocol/stored/raft.ts';
import { buildRaftBatch, readControlBatch } from './control-records.ts';

function votersBatch(change: (value: Buffer) => Buffer = (value) => value): RecordBatch {
  const kRaftVersionFeature = { minSupportedVersion: 0, maxSupportedVersion: 1 };
  const voters = [{ voterId: 1, voterDirectoryId: zeroUuid, endpoints: [], kRaftVersionFeature }];
  const value = change(encodeMessage(votersRecord, 0, { version: 0, voters, awaitedVoters: [] }));
  return new RecordBatch(buildRaftBatch([{ type: 'KRAFT_VOTERS', value }], 1, 1, 7n));
}

test('a voter without an endpoint gets an address to which all connections fail', () => {
  expect(readControlBatch(votersBatch()).voters?.voters).toMatchObject([{ id: 1, address: { host: '', port: 0 } }]);
});

test('a malformed VotersRecord causes an error that names the offset of the record', () => {
  const truncated = votersBatch((value) => value.subarray(0, -1));

  expect(() => readControlBatch(truncated)).toThrow('The VotersRecord at offset 7 of the metadata log cannot be read');
});

import { appendFileSync, cpSync, globSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { startCluster } from '#embed';
import { encodeRecord, initialMetadataVersion } from '#metadata';
import { batchesIn, buildRecordBatch } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { runInProcess } from '../testing-in-process.ts';

const original = mkdtempSync(join(tmpdir(), 'kafka-lite-adopt-'));
const segment = '1/__cluster_metadata-0/00000000000000000000.log';

beforeAll(async () => {
  await (await startCluster({ directory: original })).close();
  return () => rmSync(original, { recursive: true });
});

function copyCluster(): string {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-adopt-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  cpSync(original, directory, { recursive: true });
  return directory;
}

function filesOf(directory: string) {
  return globSync(['**/*', '*/.*'], { cwd: directory }).map((name) => [name, statSync(join(directory, name)).mtimeMs]);
}

/** Appends a record to the metadata log, as another program would. */
function append(directory: string, record: MetadataRecord | Buffer): void {
  const path = join(directory, segment);
  const { lastOffset, partitionLeaderEpoch: leaderEpoch } = [...batchesIn(readFileSync(path))].at(-1)!;
  const value = Buffer.isBuffer(record) ? record : encodeRecord(record, initialMetadataVersion);
  appendFileSync(path, buildRecordBatch({ records: [{ value }], baseOffset: lastOffset + 1n, leaderEpoch, timestamp: Date.now() }));
}

/** Adds the comment that Java writes into meta.properties. */
function signAsKafka(directory: string): void {
  appendFileSync(join(directory, '1/meta.properties'), '#Mon Mar 02 10:15:00 UTC 2026\n');
}

const feature = (name: string, featureLevel: number): MetadataRecord => ({ name: 'FeatureLevelRecord', value: { name, featureLevel } });

const refusals: { what: string; change(directory: string): void; error: RegExp; commands?: string[] }[] = [
  { what: 'a newer metadata.version', change: (at) => append(at, feature('metadata.version', 99)), error: /is 99, .*`topic copy`/ },
  { what: 'a newer level of another feature', change: (at) => append(at, feature('share.version', 9)), error: /share\.version is 9/ },
  { what: 'an unknown feature', change: (at) => append(at, feature('other.version', 1)), error: /other\.version/, commands: ['adopt'] },
  { what: 'an unknown type of record', change: (at) => append(at, Buffer.from([1, 99, 0])), error: /unknown key 99\. .*`topic copy`/ },
  { what: 'a malformed record', change: (at) => append(at, Buffer.from([1, 2, 0])), error: /cannot read the metadata log in / },
  {
    what: 'a record that contradicts the others',
    change: (at) => append(at, { name: 'RemoveTopicRecord', value: { topicId: 'q1Sh-9_ISia_zwGINzRvyQ' } }),
    error: /is deleted, but does not exist/,
  },
  {
    what: 'a metadata log without its start',
    change(at) {
      const bytes = readFileSync(join(at, segment));
      writeFileSync(join(at, segment), bytes.subarray([...batchesIn(bytes)][0]!.sizeInBytes));
    },
    error: /a snapshot or segment before .* is missing/,
  },
  {
    what: 'a damaged length in the middle of the metadata log',
    change(at) {
      const bytes = readFileSync(join(at, segment));
      const second = [...batchesIn(bytes)][0]!.sizeInBytes;
      writeFileSync(join(at, segment), bytes.fill(0xff, second + 8, second + 12));
    },
    error: /is corrupt at byte/,
  },
  { what: 'an invalid directory id', change: (at) => appendFileSync(join(at, '1/meta.properties'), 'directory.id=zz\n'), error: /'zz'/ },
  { what: 'the data of Apache Kafka', change: signAsKafka, error: /`adopt` has not converted it/, commands: ['graduate'] },
  {
    what: 'a partition of Apache Kafka without its topic id',
    change(at) {
      signAsKafka(at);
      rmSync(join(at, '1/__cluster_metadata-0/partition.metadata'));
    },
    error: /partition\.metadata is missing or invalid/,
    commands: ['adopt'],
  },
  { what: 'no metadata log', change: (at) => renameSync(join(at, '1/__cluster_metadata-0'), join(at, 'away')), error: /no metadata log/ },
  {
    what: 'the data of a ZooKeeper cluster',
    change: (at) => writeFileSync(join(at, '1/meta.properties'), 'broker.id=1\nversion=0\n'),
    error: /ZooKeeper.*`topic copy`/,
  },
  {
    what: 'two directories of one broker',
    change: (at) => cpSync(join(at, '1'), join(at, 'copy'), { recursive: true }),
    error: /both belong to broker 1/,
  },
];

test.each(refusals.flatMap(({ commands = ['adopt', 'graduate'], ...refusal }) => commands.map((command) => ({ command, ...refusal }))))(
  '$command refuses $what, and changes no file',
  async ({ command, change, error }) => {
    const directory = copyCluster();
    change(directory);
    const before = filesOf(directory);

    const { code, errors } = await runInProcess([command, directory]);

    expect(errors).toMatch(error);
    expect(errors).toMatch(/^error: [^\n]*\n$/);
    expect(code).not.toBe(0);
    expect(filesOf(directory)).toEqual(before);
  },
);

test('adopt accepts a metadata log whose last batch is torn', async () => {
  const directory = copyCluster();
  const path = join(directory, segment);
  append(directory, feature('other.version', 1));
  const bytes = readFileSync(path);
  writeFileSync(path, bytes.fill(0, bytes.length - 8));
  rmSync(join(directory, '1/.kafka_cleanshutdown'));

  expect(await runInProcess(['adopt', directory])).toMatchObject({ code: 0 });
});

test.each([
  { file: undefined, flags: ['--config=log.retention.ms=-1'] },
  { file: '', flags: [] },
  { file: 'log.retention.hours=-1', flags: ['--config=log.retention.hours=-1'] },
  { file: 'log.retention.ms=-1\nhttp.ticket.secret=hidden', flags: ['--config=log.retention.ms=-1'] },
  { file: 'log.retention.minutes=99999\nnode.id=1', flags: ['--config=log.retention.minutes=99999'] },
])("adopt prints a command with the retention of Kafka's server.properties: $flags", async ({ file, flags }) => {
  const directory = copyCluster();
  signAsKafka(directory);
  rmSync(join(directory, '1/broker.properties'), { force: true });
  if (file !== undefined) writeFileSync(join(directory, '1/server.properties'), file);

  const { output } = await runInProcess(['adopt', directory]);

  expect(output).toContain('kafka-lite-cluster up ');
  expect(output.match(/--config=\S+/g) ?? []).toEqual(flags);
});

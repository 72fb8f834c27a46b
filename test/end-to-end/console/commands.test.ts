import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ShownRecord, toShownRecord } from '#console/pages/topics/records/shown-record.ts';
import { type CommandTool, createCommand } from '#console/pages/topics/records/write/commands.ts';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { runSuccessfully } from '../../support/processes.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const difficult = 'it\'s "a" \\ b\\n %s %% $HOME `id` $(id) !x ü\u2028\u009b';
const text = (value: string) => new TextEncoder().encode(value);

const records: readonly Pick<ShownRecord, 'key' | 'value' | 'headers'>[] = [
  { key: text('alice'), value: text('{"item":"tea","id":12345678901234567890,"price":1.0}'), headers: [['source', text('shop')]] },
  { key: text(difficult), value: text(`${difficult}\n\t${difficult}\r\n`), headers: [['name', text(difficult)]] },
  { key: text('json'), value: text('{"text":"it\'s \\"a\\" \\\\ b"}'), headers: [] },
  {
    key: Uint8Array.of(0xff, 0, 0x27, 10, 0x3a),
    value: Uint8Array.from({ length: 256 }, (_, byte) => byte),
    headers: [['bytes', Uint8Array.of(0xff, 0x27, 0x5c, 0x25)]],
  },
  {
    key: text('deleted'),
    value: null,
    headers: [
      ['none', null],
      ['empty', text('')],
    ],
  },
  { key: null, value: text('-n'), headers: [] },
];

let cluster: BrokerProcesses;
let client: KafkaHttp;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(1);
  client = createClient(cluster.url(1));
});

afterAll(() => cluster?.stop());

test.each([
  ['curl', 'bash'],
  ['curl', 'sh'],
  ['kcat', 'bash'],
  ['kafka-lite-cluster', 'sh'],
  ['kafkajs', 'node'],
] as const)('the command for %s in %s writes the same keys, values and headers', async (tool: CommandTool, shell) => {
  const topic = `${tool}-${shell}`;
  await client.createTopic({ name: topic, partitions: 1 });
  const expected = tool === 'kafkajs' ? records.map(withoutNullHeaders) : records;
  const shown = expected.map((record) => ({ ...record, topic, partition: 0, offset: 0, timestamp: 0 }));

  const command = createCommand(tool, shown, { url: cluster.url(1), bootstrap: `localhost:${cluster.port(1)}` });
  const args = shell === 'node' ? ['--input-type=module', '-e', command] : ['-c', command];
  const env = { PATH: `${root}:${dirname(process.execPath)}:${process.env['PATH']}`, KAFKAJS_NO_PARTITIONER_WARNING: '1' };
  await runSuccessfully(shell, args, { cwd: root, env });

  const page = await client.readRecordsPage({ topic, value: 'base64' });
  const written = page.records.map(toShownRecord).map(({ key, value, headers }) => ({ key, value, headers }));
  expect(written).toEqual(expected);
});

/** kafkajs cannot write them. */
function withoutNullHeaders(record: (typeof records)[number]): (typeof records)[number] {
  return { ...record, headers: record.headers.filter(([, value]) => value !== null) };
}

test.each<[CommandTool, ShownRecord['headers'], string]>([
  ['kcat', [['a=b', null]], 'kcat cannot write a header with the name "a=b". Use another tool.'],
  ['kcat', [['a', Uint8Array.of(0)]], 'kcat cannot write the header a, because it contains a zero byte. Use another tool.'],
  ['kafkajs', [['a', null]], 'kafkajs cannot write the header a, because its value is null. Use another tool.'],
])('%s cannot write the headers %j, and the error says why', (tool, headers, message) => {
  const record = { topic: 'a', partition: 0, offset: 0, timestamp: 0, key: text('k'), value: text('v'), headers };

  expect(() => createCommand(tool, [record], { url: '', bootstrap: '' })).toThrow(message);
});

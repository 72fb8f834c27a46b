import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { mainFile, runMain } from '#cli/testing.ts';
import { thirdParty } from '../compatibility/clients/installed.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { runSuccessfully } from '../support/processes.ts';

/** Prints the rows of each query as JSON. All values are text, so that they need no other Python package, and keep their digits. */
const duckdbProgram = `
import duckdb, json, sys
duckdb.sql("SET TimeZone = 'UTC'")
print(json.dumps([duckdb.sql(f"SELECT COLUMNS(*)::VARCHAR FROM ({query})").fetchall() for query in sys.argv[1:]]))`;

describe.runIf(thirdParty.python !== undefined)('topic export', { timeout: 60_000 }, () => {
  const directory = mkdtempSync(join(tmpdir(), 'export-'));
  let cluster: BrokerProcesses;
  beforeAll(async () => {
    cluster = await BrokerProcesses.start(1, { args: ['--config=offsets.topic.num.partitions=1'] });
  });
  afterAll(async () => {
    await cluster.stop();
    rmSync(directory, { recursive: true });
  });

  async function post(path: string, body: unknown, method = 'POST'): Promise<void> {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const response = await fetch(cluster.url(1, path), { method, headers: { 'content-type': 'application/json' }, body: text });
    expect(response.ok, await response.text()).toBe(true);
  }
  const createTopic = (name: string) => post('/v1/topics', { name, partitions: 1 });
  const produce = (topic: string, records: unknown, query = '') => post(`/v1/topics/${topic}/records${query}`, records);
  const register = (subject: string, schemaType: string, schema: unknown) =>
    post(`/subjects/${subject}/versions`, { schemaType, schema: typeof schema === 'string' ? schema : JSON.stringify(schema) });
  const argumentsOf = (topic: string, file: string, more: string[]) => [
    ...['topic', 'export', topic, join(directory, file), `--bootstrap-server=${cluster.bootstrap}`],
    ...more,
  ];
  async function runExport(topic: string, file: string, ...more: string[]) {
    const program = runMain(argumentsOf(topic, file, more));
    return { code: await program.ended, output: program.output, errors: program.errors };
  }
  async function query(...queries: string[]): Promise<(string | null)[][][]> {
    return JSON.parse(await runSuccessfully(thirdParty.python!, ['-c', duckdbProgram, ...queries], { cwd: directory }));
  }
  const typesOf = (file: string, columns: string) => `SELECT column_type FROM (DESCRIBE SELECT ${columns} FROM '${file}')`;

  test('all versions of an Avro schema become typed columns, and bad records and tombstones keep their rows', async () => {
    const recordOf = (name: string, fields: Record<string, unknown>) => ({
      type: 'record',
      name,
      fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
    });
    await createTopic('bills');
    await post('/config/bills-value', { compatibility: 'NONE' }, 'PUT');
    await register('bills-key', 'AVRO', '"long"');
    await register('bills-value', 'AVRO', recordOf('Bill', { id: 'int', old: 'string' }));
    await produce('bills', { key: '1', timestamp: 1000, value: { id: 1, old: 'x' } });
    const fields = {
      id: 'long',
      Timestamp: { type: 'long', logicalType: 'timestamp-micros' },
      day: { type: 'int', logicalType: 'date' },
      at: { type: 'int', logicalType: 'time-millis' },
      price: { type: 'bytes', logicalType: 'decimal', precision: 20, scale: 2 },
      blob: 'bytes',
      lines: { type: 'array', items: ['null', recordOf('Line', { n: 'float', tags: { type: 'map', values: 'boolean' } })] },
      either: ['int', 'string'],
    };
    await register('bills-value', 'AVRO', recordOf('Bill', fields));
    const times = '"Timestamp":"2026-01-02T03:04:05.678901Z","day":"2026-01-02","at":"08:30:00.5"';
    const rest = '"price":"-123456789012345678.90","blob":"/wA=","lines":[{"n":1.5,"tags":{"a":true}},null],"either":"e"';
    await produce('bills', `{"key":2,"value":{"id":9007199254740993,${times},${rest}}}`, '?valueVersion=2');
    await produce('bills', [{ key: 3, value: null }, { value: { base64: 'AAAAAAP/' } }]);
    await produce('bills', { key: 'k', value: 'plain' }, '?encode=false');

    const result = await runExport('bills', 'bills.parquet', '--json');
    await runExport('bills', 'bills.ndjson');

    expect(JSON.parse(result.output)).toMatchObject({ exported: 5, errors: 2, complete: true });
    expect(result.errors).toContain('"error" is set for 2 records, first at offset 3 of bills-0');
    const typed = 'key, id, value_Timestamp, day, "at", price, blob, lines, either';
    const shared = (file: string) => `SELECT "offset", key, id, old, lines[1].n, value, tombstone, error IS NOT NULL FROM '${file}'`;
    const [types, values, raw, parquet, ndjson] = await query(
      typesOf('bills.parquet', typed),
      `SELECT ${typed} FROM 'bills.parquet' WHERE id > 1 AND price < 0`,
      `SELECT raw_key, raw_value, epoch_ms(timestamp) = 1000, schema_id FROM 'bills.parquet'`,
      shared('bills.parquet'),
      shared('bills.ndjson'),
    );
    expect(types!.flat()).toEqual([
      ...['BIGINT', 'BIGINT', 'TIMESTAMP WITH TIME ZONE', 'DATE', 'TIME', 'DECIMAL(20,2)', 'BLOB'],
      ...['STRUCT(n FLOAT, tags MAP(VARCHAR, BOOLEAN))[]', 'JSON'],
    ]);
    expect(values!.flat()).toEqual([
      ...['2', '9007199254740993', '2026-01-02 03:04:05.678901+00', '2026-01-02', '08:30:00.5', '-123456789012345678.90', '\\xFF\\x00'],
      ...["[{'n': 1.5, 'tags': {a=true}}, NULL]", '"e"'],
    ]);
    expect(raw).toEqual([
      [null, null, 'true', '2'],
      [null, null, 'false', '3'],
      [null, null, 'false', null],
      [null, '\\x00\\x00\\x00\\x00\\x03\\xFF', 'false', null],
      ['k', null, 'false', null],
    ]);
    expect(parquet).toEqual([
      ['0', '1', '1', 'x', null, null, 'false', 'false'],
      ['1', '2', '9007199254740993', null, '1.5', null, 'false', 'false'],
      ['2', '3', null, null, null, null, 'true', 'false'],
      ['3', null, null, null, null, null, 'false', 'true'],
      ['4', null, null, null, null, 'plain', 'false', 'true'],
    ]);
    expect(ndjson).toEqual(parquet);
  });

  test('a Protobuf export has the columns of the written message type, and a JSON Schema export keeps undeclared properties', async () => {
    await Promise.all(['proto', 'open'].map(createTopic));
    const imports = 'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message First { string unused = 1; }';
    await register('proto-value', 'PROTOBUF', `${imports} message Node { uint64 n = 1; google.protobuf.Timestamp t = 2; Node next = 3; }`);
    await produce('proto', '{"value":{"n":18446744073709551615,"t":"2026-01-02T03:04:05Z","next":{"n":2}}}', '?valueMessage=Node');
    const properties = { n: { type: ['integer', 'null'] }, t: { type: 'string', format: 'date-time' } };
    await register('open-value', 'JSON', { type: 'object', properties });
    await produce('open', [{ value: { n: 1, t: '2026-01-02T04:04:05+01:00' } }, { value: { n: 2, more: [1] } }]);

    await runExport('proto', 'proto.parquet');
    await runExport('open', 'open.parquet');

    expect(
      await query(
        `SELECT n, t, next->>'n', error FROM 'proto.parquet'`,
        `SELECT column_name FROM (DESCRIBE FROM 'proto.parquet') WHERE column_name = 'unused'`,
        `SELECT n, t, value, error FROM 'open.parquet'`,
      ),
    ).toEqual([
      [['18446744073709551615', '2026-01-02 03:04:05+00', '2', null]],
      [],
      [
        ['1', '2026-01-02 03:04:05+00', null, null],
        ['2', null, '{"n":2,"more":[1]}', 'No column can hold value.more.'],
      ],
    ]);
  });

  test('a topic without a schema is exported as text and bytes in several row groups, and an existing file needs --overwrite', async () => {
    await createTopic('plain');
    const headers = [
      ['h', 'text'],
      ['h', { base64: '/w==' }],
      ['none', null],
    ];
    await produce('plain', { key: { base64: 'AAE=' }, value: { base64: '/w==' }, headers });
    for (let round = 0; round < 12; round++) await produce('plain', Array(30).fill({ key: 'ü', value: 'v'.repeat(100_000) }));

    await runExport('plain', 'empty.parquet', '--offset=end');
    const refused = await runExport('plain', 'empty.parquet');
    await runExport('plain', 'plain.parquet', '--count=1');
    await runExport('plain', 'plain.parquet', '--overwrite');

    expect(refused).toMatchObject({ code: 1, errors: expect.stringContaining('add --overwrite') });
    expect(
      await query(
        `SELECT count(*) FROM 'empty.parquet'`,
        `SELECT key, raw_key, value, raw_value, headers[1].value, headers[2].raw_value, headers[3].key, error FROM 'plain.parquet' LIMIT 1`,
        `SELECT count(DISTINCT "offset"), sum(length(value)), max(key) FROM 'plain.parquet'`,
        `SELECT num_row_groups FROM parquet_file_metadata('plain.parquet')`,
      ),
    ).toEqual([[['0']], [[null, '\\x00\\x01', null, '\\xFF', 'text', '\\xFF', 'none', null]], [['361', '36000000', 'ü']], [['2']]]);
  });

  test('an export leaves no file after Ctrl-C; with --resume, it leaves a valid file from which the next export continues', async () => {
    await createTopic('long');
    const value = 'v'.repeat(100_000);
    for (let round = 0; round < 2; round++) await produce('long', Array(30).fill({ value }));
    const interrupt = async (file: string, ...more: string[]) => {
      // The export waits for this offset.
      const program = runMain(argumentsOf('long', file, ['--until=1000', ...more]));
      const hasWritten = (name: string) => name.startsWith(file) && readFileSync(join(directory, name)).length > 0;
      await expect.poll(() => readdirSync(directory).some(hasWritten), { timeout: 30_000 }).toBe(true);
      expect(existsSync(join(directory, file))).toBe(false);
      program.signal('SIGINT');
      expect(await program.ended).toBe(130);
      return readdirSync(directory).filter((name) => name.startsWith(file));
    };

    expect(await interrupt('lost.ndjson')).toEqual([]);
    expect(await interrupt('part-1.ndjson', '--resume=parts')).toEqual(['part-1.ndjson']);
    await produce('long', Array(10).fill({ value: 'small' }));
    await runExport('long', 'part-2.ndjson', '--resume=parts', '--until=63');
    await runExport('long', 'part-3.ndjson', '--resume=parts', '--count=2');
    await runExport('long', 'part-4.ndjson', '--resume=parts');

    expect(await query(`SELECT count(*), count(DISTINCT "offset") FROM 'part-*.ndjson'`)).toEqual([[['70', '70']]]);
  });

  test('the documented commands export a topic that DuckDB queries', async () => {
    await createTopic('orders');
    await register('orders-value', 'PROTOBUF', 'syntax = "proto3"; message Order { string item = 1; }');
    await produce('orders', { value: { item: 'tea' } });
    const script = codeBlocksOf('docs/operating/export.md')
      .map(({ code }) => code)
      .join('')
      .replaceAll('localhost:8080', cluster.bootstrap)
      .replaceAll('kafka-lite-cluster', `"${process.execPath}" "${mainFile}"`);
    const env = { PATH: `${dirname(thirdParty.python!)}${delimiter}${process.env['PATH']}` };

    const output = await runSuccessfully('bash', ['-ec', script], { cwd: directory, env });

    expect(output).toMatch(/│ tea +│ +1 │/);
    expect(output).toContain('"key":null,"headers":[],"item":"tea","value":null,"tombstone":false');
    expect(await query(`SELECT filename FROM 'orders-*.parquet'`)).toEqual([[['orders-1.parquet']]]);
  });
});

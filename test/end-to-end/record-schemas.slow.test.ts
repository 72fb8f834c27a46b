import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { mainFile, runMain } from '#cli/testing.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { freePorts } from '../support/ports.ts';
import { runSuccessfully } from '../support/processes.ts';

const schemas = {
  AVRO: '{"type":"record","name":"Bill","fields":[{"name":"id","type":"long"},{"name":"state","type":"string"}]}',
  PROTOBUF: 'syntax = "proto3"; message Bill { int64 id = 1; string state = 2; }',
  JSON: '{"type":"object","properties":{"id":{"type":"integer"},"state":{"type":"string"}}}',
};
const bill = '{"id":9007199254740993,"state":"paid"}';

let cluster: BrokerProcesses;
beforeAll(async () => {
  const topics = ['offsets.topic.num.partitions', 'share.coordinator.state.topic.num.partitions'];
  cluster = await BrokerProcesses.start(1, { args: topics.map((name) => `--config=${name}=1`) });
}, 60_000);
afterAll(() => cluster.stop());

async function send(path: string, body?: unknown, { method = 'POST', base = cluster.url(1) } = {}): Promise<string> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const response = await fetch(
    base + path,
    body === undefined ? {} : { method, headers: { 'content-type': 'application/json' }, body: text },
  );
  return response.text();
}

async function createTopic(name: string, schemaType: keyof typeof schemas = 'AVRO'): Promise<void> {
  await send('/v1/topics', { name, partitions: 1 });
  await send(`/subjects/${name}-value/versions`, { schemaType, schema: schemas[schemaType] });
}

async function run(input: string, ...args: string[]) {
  const program = runMain([...args, `--bootstrap-server=${cluster.bootstrap}`]);
  program.process.stdin!.end(input);
  return { code: await program.ended, output: program.output, errors: program.errors };
}

test('the documented commands write and read a record with a schema', { timeout: 60_000 }, async () => {
  const { code } = codeBlocksOf('docs/schemas/records.md')[0]!;
  const script = code
    .replaceAll('localhost:8080', cluster.bootstrap)
    .replaceAll('kafka-lite-cluster', `"${process.execPath}" "${mainFile}"`);

  const output = await runSuccessfully('bash', ['-ec', script]);

  for (const shown of ['{"partition":0,"offset":0}', '"field":"item"', '"valueSchema":{"id":1,"type":"AVRO"}', '{"id":3,"item":"cake"}'])
    expect(output).toContain(shown);
});

test('a gateway encodes, decodes and searches each format with an external registry', { timeout: 60_000 }, async () => {
  const [port] = await freePorts(1);
  const gateway = runMain(['gateway', '-b', cluster.bootstrap, `--port=${port}`, `--config=schema.registry.url=${cluster.url(1)}`]);
  onTestFinished(() => gateway.signal('SIGKILL'));
  const options = { base: `http://localhost:${port}` };
  await expect.poll(() => fetch(`${options.base}/readyz`).then(({ status }) => status, String), { timeout: 30_000 }).toBe(200);

  for (const type of ['AVRO', 'PROTOBUF', 'JSON'] as const) {
    await createTopic(type, type);
    await send(`/v1/topics/${type}/records`, `[{"value":{"id":1,"state":"open"}},{"value":${bill}}]`, options);

    const found = await send(`/v1/topics/${type}/records?where=$.id=9007199254740993`, undefined, options);

    expect(found).toContain(`"value":${bill}`);
    expect(JSON.parse(found).records).toMatchObject([{ offset: 1, valueSchema: { type } }]);
  }
});

test('a filtered stream and an HTTP queue claim decode new records with their schema, but /produce and /consume use no schema', {
  timeout: 60_000,
}, async () => {
  await createTopic('live');
  await send('/v1/groups/workers/config', { 'share.auto.offset.reset': 'earliest' }, { method: 'PATCH' });
  const stream = await fetch(cluster.url(1, '/v1/topics/live/records?where=$.state=paid&limit=1'), {
    headers: { accept: 'application/x-ndjson' },
  });

  await send('/v1/topics/live/records', `[{"value":{"id":1,"state":"open"}},{"value":${bill}}]`);
  await send('/produce', { topic: 'live', partition: 0, message: bill });

  expect(await stream.text()).toContain(`"value":${bill},"headers":[],"valueSchema"`);
  expect(await send('/v1/groups/workers/claims?topic=live&wait=30', {})).toContain(`"value":${bill},"headers":[],"valueSchema"`);
  expect(JSON.parse(await send('/v1/topics/live/records?partition=0&offset=2')).records[0]).not.toHaveProperty('valueSchema');
  expect(await send('/consume?topic=live&partition=0&offset=1')).not.toContain('state');
});

test('produce stops at a record that violates the schema, and an export restores the same bytes with and without decoding', {
  timeout: 60_000,
}, async () => {
  await createTopic('bills', 'PROTOBUF');
  await createTopic('restored');
  await send('/subjects/bills-key/versions', { schema: '"string"' });
  const bytesOf = async (topic: string) =>
    JSON.parse(await send(`/v1/topics/${topic}/records?value=base64`)).records.map(({ key, value }: Record<string, unknown>) => [
      key,
      value,
    ]);

  const produced = await run(`alice|${bill}\nbob|{"state":5}\neve|${bill}\n`, 'produce', 'bills', '-K', '|');
  await send('/v1/topics/bills/records?encode=false', { value: 'plain' });
  const decoded = await run('', 'consume', 'bills', '-e', '-o', 'ndjson');
  const raw = await run('', 'consume', 'bills', '-e', '-o', 'ndjson', '--no-decode');
  await run(decoded.output + raw.output, 'produce', 'restored', '-i', 'ndjson');

  expect(produced).toMatchObject({
    code: 2,
    errors: expect.stringMatching(/Record 2 of the input: the value does not match .* field state/),
  });
  expect(decoded.output).toContain(`"key":"alice","value":${bill}`);
  expect(raw.output).not.toContain('valueSchema');
  const original = await bytesOf('bills');
  expect(original).toHaveLength(2);
  expect(await bytesOf('restored')).toEqual([...original, ...original]);
});

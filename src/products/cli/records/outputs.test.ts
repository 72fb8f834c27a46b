import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FakeCluster } from '#client/testing.ts';
import { ByteSink } from './byte-sink.ts';
import { consumeTopic } from './consume-command.ts';
import { type ConsumeFlags, readConsumeFlags } from './consume-flags.ts';
import { createOutput } from './outputs.ts';

/** Consumes a topic with these values. Their keys are k0, k1 and so on, and each has the header `n` with its offset. */
async function consume(values: readonly string[], flags: ConsumeFlags, terminal?: { hasColours: boolean }): Promise<string> {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 1);
  const records = values.map((value, n) => ({
    key: Buffer.from(`k${n}`),
    value: Buffer.from(value),
    headers: [{ key: 'n', value: Buffer.from(String(n)) }],
    timestamp: 1n,
  }));
  cluster.append('orders', 0, { records });
  const stream = Object.assign(new PassThrough(), { isTTY: terminal !== undefined });
  const plan = readConsumeFlags({ exit: true, ...flags }, { at: 'beginning' });
  await consumeTopic(cluster, 'orders', plan, createOutput('orders', plan, terminal), new ByteSink(stream));
  return String(stream.read() ?? '');
}

test.each<[ConsumeFlags, string]>([
  [{ key: 'k1' }, '1'],
  [{ keyBase64: 'azI=' }, '2'],
  [{ header: ['n=2'] }, '2'],
  [{ header: ['n:0'] }, '0'],
  [{ contains: ['jörg'] }, '2'],
  [{ where: ['$.price>=5'] }, '12'],
  [{ where: ['$.price>=5'], count: '1' }, '1'],
  [{ where: ['$.price>=5'], key: 'k0' }, ''],
])('consume with %j prints the offsets "%s"', async (flags, offsets) => {
  expect(await consume(['tea', '{"price":5}', String.raw`{"price":7,"name":"J\u00f6rg"}`], { format: '%o', ...flags })).toBe(offsets);
});

test.each<[ConsumeFlags, string]>([
  [{ where: ['.price>5'] }, '--where=.price>5: must be a path, an operator'],
  [{ header: ['type'] }, '--header=type: not in the form name=value.'],
  [{ keyBase64: 'a b' }, '--key-base64=a b: is not base64.'],
])('the invalid filter %j is a usage error', (flags, message) => {
  expect(() => readConsumeFlags(flags, { at: 'beginning' })).toThrow(message);
});

const json = String.raw`{"id":12345678901234567890,"tags":["J\u00f6rg",null]}`;

test('JSON values are written to a pipe unchanged', async () => {
  expect(await consume([json], {})).toBe(`${json}\n`);
  expect(await consume([json], { output: 'ndjson' })).toContain(`"value":${JSON.stringify(json)},`);
});

test('on a terminal, JSON output is indented, and ndjson output has nested instead of escaped values', async () => {
  const terminal = { hasColours: false };

  expect(await consume([json, '{tea'], {}, terminal)).toBe(
    '{\n  "id": 12345678901234567890,\n  "tags": [\n    "Jörg",\n    null\n  ]\n}\n{tea\n',
  );
  expect(await consume([json], { output: 'ndjson' }, terminal)).toMatch(/^.*"value":\{"id":12345678901234567890,.*\n$/);
  expect(JSON.parse(await consume(['{"a":1}', '[]'], { output: 'json' }, terminal))).toMatchObject([{ value: { a: 1 } }, { value: [] }]);
});

test('output on a terminal has colours, but none of the control characters in a record', async () => {
  const output = await consume(['{"a":\r"\\u001b[2J\u009b"}'], {}, { hasColours: true });

  expect(output).toBe('{\n  \u001b[34m"a"\u001b[39m: \u001b[32m"\\u001b[2J\\u009b"\u001b[39m\n}\n');
});

test('on a terminal, consume --exit says that it has stopped at an open transaction', async () => {
  const cluster = new FakeCluster();
  const [log] = cluster.addTopic('orders', 1);
  for (const value of ['a', 'b']) cluster.append('orders', 0, { records: [{ value: Buffer.from(value), timestamp: 1n }] });
  const { isTTY } = process.stderr;
  process.stderr.isTTY = true;
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => {
    write.mockRestore();
    process.stderr.isTTY = isTTY;
  });
  const plan = readConsumeFlags({ exit: true }, { at: 'end' });
  const run = () => consumeTopic(cluster, 'orders', plan, createOutput('orders', plan), new ByteSink(new PassThrough()));

  await run();
  log!.lastStableOffset = 1n;
  await run();

  expect(write.mock.calls.join('').match(/orders-0 ends at.*offset \d/g)).toEqual(['orders-0 ends at an open transaction, at offset 1']);
});

test.each(['5', '+5'])('consume prints the existing records while it waits for --until=%s', async (until) => {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 1);
  cluster.append('orders', 0, { records: [{ value: Buffer.from('a') }] });
  const { promise: stopped, resolve: stop } = Promise.withResolvers<void>();
  const stream = new PassThrough();
  const plan = { ...readConsumeFlags({ until }, { at: 'beginning' }), stopped };

  const consuming = consumeTopic(cluster, 'orders', plan, createOutput('orders', plan), new ByteSink(stream));
  const [printed] = await once(stream, 'data');
  stop();
  await consuming;

  expect(String(printed)).toBe('a\n');
});

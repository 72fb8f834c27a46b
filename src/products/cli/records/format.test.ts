import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { ByteSink } from './byte-sink.ts';
import { parseFormat } from './format.ts';

const record = {
  offset: 12n,
  timestamp: 1764057600000n,
  key: Buffer.from([0xff, 0x00]),
  value: null,
  headers: [
    { key: 'a', value: Buffer.from('1') },
    { key: 'b', value: null },
  ],
};

async function formatRecord(format: string, changes = {}, isTTY = false): Promise<Buffer> {
  const stream = Object.assign(new PassThrough(), { isTTY });
  const sink = new ByteSink(stream);
  parseFormat(format, 'orders', 'NULL')(sink, 3, { ...record, ...changes });
  await sink.flush();
  return stream.read();
}

test.each([
  ['%t-%p@%o %T|%d', 'orders-3@12 1764057600000|1764057600000'],
  ['%k{hex}/%k{base64} %K %V %S', 'ff00//wA= 2 -1 -1'],
  ['%v %s', 'NULL NULL'],
  ['%h (%H)', 'a=1,b= (2)'],
  ['100%% \\x41\\t\\\\', '100% A\t\\'],
])('--format=%s prints %s', async (format, expected) => {
  expect((await formatRecord(format)).toString()).toBe(expected);
});

test('--format prints binary keys unchanged', async () => {
  expect(await formatRecord('%k\\n')).toEqual(Buffer.from([0xff, 0x00, 10]));
});

test.each(['%x', '50%', '%k{rot13}', '%o{hex}'])('--format=%s is rejected, because a placeholder is invalid', (format) => {
  expect(() => parseFormat(format, 'orders', '')).toThrow(`-f=${format}`);
});

test('binary numbers are printed as decimals on a terminal, but in a pipe only if the format asks for it', async () => {
  const key = Buffer.from('0020000000000001', 'hex');
  const binary = { key, headers: [{ key: 'retry_topic-attempts', value: Buffer.of(2) }] };

  expect(String(await formatRecord('%k %h', binary, true))).toBe('9007199254740993 retry_topic-attempts=2');
  expect(String(await formatRecord('%k{long} %k{auto}', binary))).toBe('9007199254740993 9007199254740993');
  expect(await formatRecord('%k', binary)).toEqual(key);
});

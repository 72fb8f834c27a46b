/** `produce` either encodes its input with the schema of the topic, or refuses it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { startCluster } from '#embed';

const launcher = join(import.meta.dirname, '..', '..', 'kafka-lite-cluster');
const cluster = await startCluster();
const customer = JSON.stringify({ type: 'record', name: 'Customer', fields: [{ name: 'name', type: 'bytes' }] });
const latin1 = Buffer.from('{"name":"Müller"}\n', 'latin1');

beforeEach(() => cluster.reset({ topics: { customers: {} }, schemas: { 'customers-value': customer } }));
afterAll(() => cluster.close());

async function produce(input: Buffer, ...flags: string[]) {
  const child = spawn(process.execPath, [launcher, 'produce', 'customers', `--bootstrap-server=${cluster.bootstrap}`, ...flags]);
  child.stdin.end(input);
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, 'close')]);
  const values = (await cluster.records('customers')).map(({ valueBytes }) => Buffer.from(valueBytes!));
  return { code, errors, values };
}

describe('on a topic with a schema, produce', { timeout: 60_000 }, () => {
  test.each([
    { kind: 'a line in Windows-1252', input: latin1, flags: [], says: 'UTF-8' },
    { kind: 'a file in Windows-1252', input: latin1, flags: ['--input=raw', '--encode'], says: 'not UTF-8' },
    { kind: 'UTF-16 that starts like a schema id', input: Buffer.from('{"name":""}', 'utf16le').swap16(), flags: [], says: 'error' },
    { kind: 'UTF-16 without a byte order mark', input: Buffer.from('Jo', 'utf16le'), flags: [], says: 'not UTF-8' },
  ])('refuses $kind', async ({ input, flags, says }) => {
    expect(await produce(input, ...flags)).toEqual({ code: 2, errors: expect.stringContaining(says), values: [] });
  });

  test.each([
    { kind: 'a value that has the id of its schema', input: Buffer.from([0, 0, 0, 0, 1, 2, 0xff]), flags: ['--input=raw', '--encode'] },
    { kind: 'any bytes with --no-encode', input: latin1, flags: ['--input=raw', '--no-encode'] },
  ])('writes $kind unchanged', async ({ input, flags }) => {
    expect(await produce(input, ...flags)).toMatchObject({ code: 0, values: [input] });
  });
});

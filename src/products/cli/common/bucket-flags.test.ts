import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { openBucket } from './bucket-flags.ts';

const directory = mkdtempSync(join(tmpdir(), 'bucket-key-'));
const path = join(directory, 'key');
afterAll(() => rmSync(directory, { recursive: true }));

/** Its last byte is a line break. */
const key = Buffer.from([...Array.from({ length: 31 }, (_, index) => 255 - 7 * index), 0x0a]);

async function keyIn(content: string | Buffer) {
  writeFileSync(path, content);
  return (await openBucket({}, { environment: { KAFKA_LITE_BUCKET: 's3://name', KAFKA_LITE_BUCKET_KEY_FILE: path } })).key;
}

test.each([
  ['raw bytes', key],
  ['raw bytes and a line break', Buffer.concat([key, Buffer.from('\r\n')])],
  ['hex', `${key.toString('hex')}\n`],
  ['hex in UTF-16, as PowerShell writes it', Buffer.from(`\ufeff${key.toString('hex').toUpperCase()}\r\n`, 'utf16le')],
  ['base64', `${key.toString('base64')}\n`],
  ['base64 for URLs', key.toString('base64url')],
])('the bucket key is the same if its file has %s', async (_, content) => {
  expect(await keyIn(content)).toEqual(key);
});

test.each([
  ['nothing', ''],
  ['16 bytes as hex', key.toString('hex', 16)],
  ['a password', 'correct horse battery staple, and a few more words'],
])('a key file with %s is rejected, and the error says how to create a valid key file', async (_, content) => {
  await expect(keyIn(content)).rejects.toThrow(/^KAFKA_LITE_BUCKET_KEY_FILE=.*\(set -C; openssl rand -hex 32 > NEW_FILE\)/);
});

test('--bucket overrides its environment variable, and either the flag or the variable is required', async () => {
  const { store } = await openBucket({ bucket: 's3://flag/prefix/?region=a' }, { environment: { KAFKA_LITE_BUCKET: 's3://variable' } });

  expect(store.location).toBe('s3://flag/prefix');
  await expect(openBucket({}, { environment: { KAFKA_LITE_BUCKET: '' } })).rejects.toThrow('--bucket is missing');
});

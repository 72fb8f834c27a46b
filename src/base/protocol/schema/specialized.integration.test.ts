import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { decodeMessage, defineMessage, encodeMessage, int8, int32, string, struct } from './index.ts';

const message = defineMessage({
  name: 'Example',
  versions: '0-1',
  flexible: '1+',
  fields: {
    first: string({ nullable: '0+' }),
    inner: struct({ a: int8(), b: int32({ versions: '1+', default: 7, ignorable: true }) }),
    tagged: int32({ versions: '1+', tag: 0, default: 3, ignorable: true }),
  },
});
const value = { first: 'text', inner: { a: 1, b: 2 }, tagged: 4 };

test.each([0, 1])('a message of version %i is encoded and decoded in the same way before and after its code is specialized', (version) => {
  const bytes = encodeMessage(message, version, value);
  const decoded = decodeMessage(message, version, bytes);

  for (let uses = 0; uses < 2_000; uses++) {
    expect(encodeMessage(message, version, value).equals(bytes)).toBe(true);
    expect(decodeMessage(message, version, bytes)).toEqual(decoded);
  }

  expect(decoded).toEqual(version === 1 ? value : { first: 'text', inner: { a: 1, b: 7 }, tagged: 3 });
  expect(Object.keys(decoded)).toEqual(['first', 'inner', 'tagged']);
});

test('messages are decoded if Node does not allow generated code', () => {
  const program = `
    const { decodeMessage, encodeMessage } = await import(${JSON.stringify(new URL('./index.ts', import.meta.url).href)});
    const { requestHeader } = await import(${JSON.stringify(new URL('../frames/headers.ts', import.meta.url).href)});
    const header = { requestApiKey: 3, requestApiVersion: 1, correlationId: 5, clientId: 'me' };
    let clientId;
    for (let uses = 0; uses < 2_000; uses++) ({ clientId } = decodeMessage(requestHeader, 2, encodeMessage(requestHeader, 2, header)));
    process.stdout.write(clientId);`;
  const args = ['--disallow-code-generation-from-strings', '--input-type=module', '--eval', program];
  expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toBe('me');
});

import { expect, test } from 'vitest';
import { bodyOf } from '../server/testing.ts';
import { joinMessages, readMessages } from './messages.ts';

const split = async (type: string, body: string) => (await readMessages(type, bodyOf(body))).map(String);

test.each([
  ['{"a":[1,2]}', ['{"a":[1,2]}']],
  ['[{"a":"],["} , [2,[3]],"\\"," ]', ['{"a":"],["}', '[2,[3]]', '"\\","']],
  ['[12345678901234567890]', ['12345678901234567890']],
  [' [ ] ', []],
])('the JSON body %s contains the messages %j', async (body, messages) => {
  expect(await split('application/json; charset=utf-8', body)).toEqual(messages);
});

test('a request body is a single message in a stream that does not contain JSON', async () => {
  expect(await split('text/plain', '[1,2]')).toEqual(['[1,2]']);
});

test('a JSON stream rejects a body that is not valid JSON', async () => {
  await expect(split('application/json', '[1,]')).rejects.toThrow('not JSON');
});

test('a request to a JSON stream has at most 10,000 messages', async () => {
  expect(await split('application/json', `[${'1,'.repeat(9_999)}1]`)).toHaveLength(10_000);
  await expect(split('application/json', `[${'1,'.repeat(10_000)}1]`)).rejects.toMatchObject({ status: 413 });
});

test('a response contains the messages of a JSON stream as an array, and those of other streams without separators', () => {
  const messages = [Buffer.from('1'), Buffer.from('2')];

  expect(String(joinMessages('application/json', messages))).toBe('[1,2]');
  expect(String(joinMessages('text/plain', messages))).toBe('12');
});

import { expect, test } from 'vitest';
import { messageOf, Story } from './story.ts';

test("the errors of a story leave out the settings of Kafka's client, and a status in the service's data", () => {
  const story = new Story();

  story.log('\tdefault.production.exception.handler = class Handler\nsaved Payment(status=FAILED)\nFailed to save\nERROR no route');

  expect([...story.errors].map(([, text]) => text)).toEqual(['Failed to save', 'ERROR no route']);
});

test('an error without a message is named with its place', () => {
  expect(messageOf(new RangeError())).toMatch(/^RangeError at .*story\.test\.ts/);
});

import { expect, test } from 'vitest';
import { excerptOf } from './excerpt.ts';

const text = `{"note":"${'a'.repeat(100)} needle","customer":{"name":"Zoë"}}`;

test('an excerpt starts at the beginning of the text if there is no match, or if the match is near the beginning', () => {
  expect(excerptOf(text, true, /note/g, 64)).toMatch(/^\{"note":"a{71}…$/);
  expect(excerptOf(text, true, /other/g, 64)).toMatch(/^\{"note"/);
});

test('an excerpt starts later in the text to show a distant match, but never starts inside a JSON string', () => {
  expect(excerptOf(text, true, /Zoë/g, 64)).toBe('…"customer":{"name":"Zoë"}}');
  expect(excerptOf(text, true, /needle/g, 64)).toMatch(/^"…a{15} needle",/);
});

import { expect, test } from 'vitest';
import { parseHeader } from './header.ts';

test.each([
  { text: 'a:b', separators: [':'], expected: { key: 'a', value: 'b' } },
  { text: 'url: http://a?b=c ', separators: [':'], expected: { key: 'url', value: 'http://a?b=c ' } },
  { text: 'a:  b', separators: [':'], expected: { key: 'a', value: ' b' } },
  { text: 'app:id= 7', separators: ['=', ':'], expected: { key: 'app:id', value: ' 7' } },
  { text: 'a: b', separators: ['=', ':'], expected: { key: 'a', value: 'b' } },
  { text: 'type: text/plain; charset=utf-8', separators: ['=', ':'], expected: { key: 'type', value: 'text/plain; charset=utf-8' } },
  { text: 'error=failed: no', separators: ['=', ':'], expected: { key: 'error', value: 'failed: no' } },
  { text: '=b', separators: ['=', ':'], expected: undefined },
  { text: 'a=b', separators: [':'], expected: undefined },
] as const)('the header $text with the separators $separators is $expected', ({ text, separators, expected }) => {
  expect(parseHeader(text, separators)).toEqual(expected);
});

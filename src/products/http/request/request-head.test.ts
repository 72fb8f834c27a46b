import { expect, test } from 'vitest';
import { checkHead, cutExcessParameters, headLimits } from './request-head.ts';

const urlWith = (parameters: number) => `/v1/topics?${Array(parameters).fill('a').join('&')}`;
const check = (url: string) => checkHead({ url, headers: {}, rawHeaders: [] });

test('the largest allowed query is complete, and is accepted', () => {
  const url = urlWith(headLimits.queryParameters);
  expect(cutExcessParameters(url)).toBe(url);
  expect(() => check(url)).not.toThrow();
});

test('a larger query is cut before it is parsed, and is still refused', () => {
  const url = cutExcessParameters(urlWith(16_000));
  expect(url).toBe(urlWith(headLimits.queryParameters + 1));
  expect(() => check(url)).toThrow('more than 1200 query parameters');
});

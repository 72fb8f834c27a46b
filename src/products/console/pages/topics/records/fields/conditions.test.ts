import { expect, test } from 'vitest';
import { conditionOf, inAnyElement, patternOf } from './conditions.ts';

test('a filter condition keeps the JSON type of its value, and all digits of a number', () => {
  expect(conditionOf(['id'], '=', '9007199254740993')).toBe('$.id=9007199254740993');
  expect(conditionOf(inAnyElement(['a b', 3]), '!=', '"0\\"1"')).toBe(`$['a b'][*]!="0"1"`);
  expect(conditionOf(['a'], '=', '{}')).toBeUndefined();
});

test.each([
  ['"b":"X(', [], ['"b": "x(']],
  ['say "hi"', [], ['say \\"hi\\"']],
  ['', ['$.n=1'], ['"n":1']],
  ['', ['$.list[*]=1'], ['1', '1']],
  ['', ['$.b="x(y"', '$.c~HI'], ['"b": "x(y"', 'hi']],
])('the search for %j and %j highlights %j', (text, where, expected) => {
  expect('{"b": "x(y","c":"say \\"hi\\"","n":1,"list":[1,12],"o":{"n":10}}'.match(patternOf(text, where)!)).toEqual(expected);
});

test('nothing is highlighted if no filter condition contains a text to search for', () => {
  expect(patternOf('', ['$.a>5', '$.a!=5', '$.a=', 'nonsense'])).toBeUndefined();
});

import { expect, test } from 'vitest';
import { parsePassword } from './password.ts';

test.each(['a $b', 'a $b\n', 'a $b\r\n', 'a $b\r', 'a $b\n\n', '\n \r\na $b\r\n \r\n'])('the text %j holds only the password', (text) => {
  expect(parsePassword(text)).toEqual({ password: 'a $b', problem: undefined });
});

test.each([
  ['\n', 'is empty'],
  [' ', 'is empty'],
  ['# for alice\nsecret\n', 'has several lines'],
  ['secret \n', 'starts or ends with a space'],
])('the password in %j %s', (text, problem) => {
  expect(parsePassword(text).problem).toBe(`the password ${problem}`);
});

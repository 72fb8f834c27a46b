import { expect, test } from 'vitest';
import { decodeExactly, decodeText } from './decode-text.ts';

const utf16be = (text: string) => Buffer.from(text, 'utf16le').swap16();

test.each([
  { form: 'UTF-8', bytes: Buffer.from('a\npässword\n') },
  { form: 'UTF-8 with a byte order mark', bytes: Buffer.from('\uFEFFa\r\npässword\r\n') },
  { form: 'UTF-8 with CR', bytes: Buffer.from('a\rpässword\r') },
  { form: 'UTF-16LE', bytes: Buffer.from('\uFEFFa\r\npässword\r\n', 'utf16le') },
  { form: 'UTF-16BE', bytes: utf16be('\uFEFFa\npässword\n') },
])('a file in $form decodes to its text', ({ bytes }) => {
  expect(decodeText(bytes, 'a.txt')).toBe('a\npässword\n');
});

test.each([
  { form: 'Windows-1252', bytes: Buffer.from('a\r\nb\rMüller\n', 'latin1'), message: 'a.txt:3: the text is not valid UTF-8.' },
  { form: 'truncated UTF-8', bytes: Buffer.from('a\nü').subarray(0, -1), message: 'a.txt:2: the text is not valid UTF-8.' },
  { form: 'truncated UTF-16', bytes: utf16be('\uFEFFa\nb').subarray(0, -1), message: 'a.txt:2: the text is not valid UTF-16.' },
  { form: 'UTF-16 without a mark', bytes: Buffer.from('a=b\n', 'utf16le'), message: 'a.txt:1: the text has NUL bytes, as in UTF-16.' },
])('a file in $form is refused with its name, the line and the remedy', ({ bytes, message }) => {
  expect(() => decodeText(bytes, 'a.txt')).toThrow(`${message} Save it with the encoding UTF-8.`);
});

test('a body keeps its line endings, and a replacement character that it really contains', () => {
  expect(decodeExactly(Buffer.from('\uFEFFa\r\n\uFFFD\r'), 'body')).toBe('a\r\n\uFFFD\r');
});

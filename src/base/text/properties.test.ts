import { expect, test } from 'vitest';
import { parseProperties, parsePropertyValue, readSettingsFile } from './properties.ts';

test.each([
  { text: '# The data was in D:\\kafka\\\nlog.retention.ms=-1', expected: { 'log.retention.ms': '-1' } },
  { text: 'a=abc\\ ', expected: { a: 'abc ' } },
  { text: 'a=abc  \r\nb : c', expected: { a: 'abc  ', b: 'c' } },
  { text: 'a=b,\\\r  c\r', expected: { a: 'b,c' } },
  { text: 'a=C:\\\\users\\\\b\\u00f6b\n# C:\\users', expected: { a: 'C:\\users\\böb' } },
])('$text means what it means to Java', ({ text, expected }) => {
  expect(Object.fromEntries(parseProperties(text))).toEqual(expected);
});

test('a path of Windows with single backslashes is refused, as in Java', () => {
  expect(() => parseProperties('a=1\nlog.dirs=C:\\users\\bob', 'server.properties')).toThrow(
    'server.properties:2: \\u must have four hex digits. Write a backslash as \\\\.',
  );
});

test('the settings of a file lose their trailing spaces, as in Kafka', () => {
  expect(readSettingsFile(Buffer.from('\uFEFFsecurity.protocol=SSL \t\r\n', 'utf16le'), 'a').get('security.protocol')).toBe('SSL');
});

test('a value of a variable keeps its line breaks, unless a backslash precedes them', () => {
  expect(parsePropertyValue('a\\\n  b\r\n#c\\\\\nd\\u00e4', 'KAFKA_A')).toBe('ab\n#c\\\ndä');
});

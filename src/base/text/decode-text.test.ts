import { expect, test } from 'vitest';
import { decodeText } from './decode-text.ts';

test.each([
  { encoding: 'utf8', mark: '' },
  { encoding: 'utf8', mark: '\uFEFF' },
  { encoding: 'utf16le', mark: '\uFEFF' },
] as const)('a file in $encoding with $mark.length byte order marks decodes to its text', ({ encoding, mark }) => {
  expect(decodeText(Buffer.from(`${mark}pässword\r\n`, encoding))).toBe('pässword\r\n');
});

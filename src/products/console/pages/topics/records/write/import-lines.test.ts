import { expect, test } from 'vitest';
import { readImport } from './import-lines.ts';

const text = '{"value":"a"}\n \n{"value":"Müller"}\n';
const bytesOf = (codes: number[]) => Uint8Array.from(codes);
const codes = (content: string) => Array.from(content, (character) => character.charCodeAt(0));

async function valuesOf(content: BlobPart) {
  const values = [];
  for await (const { value } of readImport(new File([content], 'a.ndjson'))) values.push(new TextDecoder().decode(value!));
  return values;
}

test.each([
  { form: 'CR', content: text.replaceAll('\n', '\r') },
  { form: 'a byte order mark and CRLF', content: `\uFEFF${text.replaceAll('\n', '\r\n')}` },
  { form: 'UTF-16', content: bytesOf([0xff, 0xfe, ...codes(text).flatMap((code) => [code, 0])]) },
])('an imported file with $form has the records of a clean file', async ({ content }) => {
  expect(await valuesOf(content)).toEqual(['a', 'Müller']);
});

test('an imported file in Windows-1252 is refused with its line', async () => {
  await expect(valuesOf(bytesOf(codes(text)))).rejects.toThrow('a.ndjson:3: the text is not valid UTF-8');
});

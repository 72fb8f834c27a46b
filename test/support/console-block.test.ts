import { expect, test } from 'vitest';
import { isShownOutput } from './console-block.ts';

test.each([
  { output: 'a\nb\nc\n', shown: 'a\n...\nc\n', isShown: true },
  { output: 'a\nc\n', shown: 'a\n...\nc\n', isShown: true },
  { output: 'a\nb\nc\n', shown: 'a\nc\n', isShown: false },
  { output: 'a\nb\n', shown: 'a\n', isShown: false },
  { output: 'a\n', shown: '', isShown: false },
  { output: '{"offset":1}', shown: '{"offset":1}\n', isShown: true },
  { output: '{"offset":2}', shown: '{"offset":1}\n', isShown: false },
  { output: 'Records: 12.5 KiB\n', shown: 'Records: 188 B\n', isShown: true },
  { output: 'NOT UPLOADED 72 B\n', shown: 'NOT UPLOADED 0 B\n', isShown: false },
])('whether $output is shown by $shown: $isShown', ({ output, shown, isShown }) => {
  expect(isShownOutput(output, shown)).toBe(isShown);
});

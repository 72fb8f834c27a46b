import { expect, test } from 'vitest';
import { quoteForShell } from './command-line.ts';

test.each([
  { word: '/var/data', linux: '/var/data', windows: '/var/data' },
  { word: 'C:\\data', linux: "'C:\\data'", windows: 'C:\\data' },
  { word: 'my data', linux: "'my data'", windows: '"my data"' },
  { word: 'a:1,b:2', linux: 'a:1,b:2', windows: '"a:1,b:2"' },
  { word: "it's $5", linux: "'it'\\''s $5'", windows: "'it''s $5'" },
])('$word is written as $linux on Linux, and as $windows on Windows', ({ word, linux, windows }) => {
  expect([quoteForShell(word, 'linux'), quoteForShell(word, 'win32')]).toEqual([linux, windows]);
});

import { expect, test } from 'vitest';
import { type ConsumeFlags, readConsumeFlags } from './consume-flags.ts';
import { parsePositionFlag } from './offset-spec.ts';
import { type ProduceFlags, readProduceFlags } from './produce-flags.ts';

test.each(['', 'first', '5-', '@soon'])('--offset="%s" is rejected, because it is neither an offset nor a time', (text) => {
  expect(() => parsePositionFlag('--offset', text)).toThrow(`--offset=${text}`);
});

const fromBeginning = { at: 'beginning' } as const;

test('-o sets the output format or the offset, depending on its value', () => {
  expect(readConsumeFlags({ o: ['ndjson', '-10'] }, fromBeginning)).toMatchObject({
    output: 'ndjson',
    from: { at: 'before end', count: 10n },
  });
  expect(readConsumeFlags({ json: true }, fromBeginning).output).toBe('ndjson');
  expect(readConsumeFlags({ exit: true }, fromBeginning).until).toEqual({ at: 'end' });
});

test.each<{ flags: ConsumeFlags; error: string | RegExp }>([
  { flags: { o: ['text', 'json'] }, error: '--output=json: conflicts with --output=text' },
  { flags: { o: ['1'], offset: '2' }, error: '--offset=1: conflicts with --offset=2' },
  { flags: { output: 'yaml' }, error: '--output=yaml' },
  { flags: { format: '%v', output: 'text' }, error: '--format=%v' },
  { flags: { count: '0' }, error: '--count=0' },
  { flags: { isolationLevel: 'x' }, error: '--isolation-level=x' },
  { flags: { group: 'g', partition: '1' }, error: '--partition=1: cannot be combined with --group' },
  { flags: { group: 'g', o: ['end'] }, error: '--offset=end: cannot be combined with --group' },
  { flags: { group: 'g', until: '5' }, error: '--until=5: cannot be combined with --group' },
  { flags: { group: 'g', contains: ['cake'] }, error: /--contains=cake: cannot be combined with --group.* --offset=group:g\./ },
  { flags: { group: 'g', key: '' }, error: '--key=: cannot be combined with --group' },
  { flags: { group: 'g', keyBase64: 'AA==' }, error: '--key-base64=AA==: cannot be combined with --group' },
  { flags: { group: 'g', header: ['a=b'] }, error: '--header=a=b: cannot be combined with --group' },
  { flags: { group: 'g', where: ['$.a=1'] }, error: '--where=$.a=1: cannot be combined with --group' },
])('consume rejects the flags $flags', ({ flags, error }) => {
  expect(() => readConsumeFlags(flags, fromBeginning)).toThrow(error);
});

test.each<{ flags: ProduceFlags; error: string }>([
  { flags: { input: 'xml' }, error: '--input=xml' },
  { flags: { acks: '0' }, error: '--acks=0: not supported' },
  { flags: { partition: '1', keepPartitions: true }, error: '--partition=1' },
  { flags: { key: 'k', keySeparator: ':' }, error: '--key=k' },
  { flags: { header: ['x'] }, error: '--header=x' },
  { flags: { compression: 'rar' }, error: '--compression=rar' },
  { flags: { resume: 'r' }, error: '--resume=r: needs --input=ndjson' },
  { flags: { resume: 'r', input: 'ndjson', idempotence: false }, error: '--resume=r: needs idempotence' },
])('produce rejects the flags $flags', ({ flags, error }) => {
  expect(() => readProduceFlags(flags)).toThrow(error);
});

test.each(['1', '-1'])('produce --acks=%s means the same as --acks=all: it is idempotent, and can resume', (acks) => {
  const flags = { resume: 'r', input: 'ndjson' };

  const plan = readProduceFlags({ ...flags, acks });

  expect(plan).toEqual(readProduceFlags({ ...flags, acks: 'all' }));
  expect(plan).toMatchObject({ isIdempotent: true, resume: 'r' });
});

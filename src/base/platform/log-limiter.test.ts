import { expect, test } from 'vitest';
import { SimulatedWorld } from '#simulated';
import { pinoLogger } from './node/pino-logger.ts';

function createLogger(level: 'debug' | 'info' = 'info') {
  const world = new SimulatedWorld({ seed: 1 });
  const lines: { level: string; message: string; part?: string; [field: string]: unknown }[] = [];
  const destination = { write: (line: string) => lines.push(JSON.parse(line)) };
  const log = pinoLogger({ level, format: 'json', destination, clock: world.node('a').platform.clock });
  return { world, log, lines, messages: () => lines.map(({ message }) => message) };
}

test('only 5 similar log lines are written per second, followed by the number of suppressed lines', async () => {
  const { world, log, lines } = createLogger();
  const client = log.child({ part: 'server' });

  for (let i = 0; i < 1_000; i++) client.warn({ remote: `10.0.0.${i}` }, `client ${i} sent a malformed request`);
  log.warn({}, 'another message');
  await world.run({ forMs: 1_500 });
  client.warn({}, 'client 1 sent a malformed request');

  expect(lines.map(({ message }) => message)).toEqual([
    ...[0, 1, 2, 3, 4].map((i) => `client ${i} sent a malformed request`),
    'another message',
    '995 similar messages suppressed: client 999 sent a malformed request',
    'client 1 sent a malformed request',
  ]);
  expect(lines[6]).toMatchObject({ level: 'warn', part: 'server' });
});

test('similar log lines with different levels are counted separately', () => {
  const { log, lines } = createLogger();

  for (let i = 0; i < 10; i++) log.info({}, 'the disk is full');
  log.error({}, 'the disk is full');

  expect(lines.filter(({ level }) => level === 'error')).toHaveLength(1);
});

test('a log line that is repeated once per second is never suppressed', async () => {
  const { world, log, messages } = createLogger();

  for (let i = 0; i < 20; i++) {
    log.warn({}, 'still not ready');
    await world.run({ forMs: 1_000 });
  }

  expect(messages()).toEqual(Array(20).fill('still not ready'));
});

test('log lines with different messages are rate-limited too, because clients can influence the message text', async () => {
  const { world, log, lines } = createLogger();
  const letters = (i: number) => [...String(i)].map((digit) => 'abcdefghij'[Number(digit)]).join('');

  for (let i = 0; i < 20_000; i++) log.warn({}, `no topic ${letters(i)}`);
  await world.run({ forMs: 1_500 });

  expect(lines.length).toBeLessThan(1_100);
  expect(lines.at(-1)!.message).toMatch(/^\d+ similar messages suppressed: /);
});

test('lines at level debug are not limited', () => {
  const { log, lines } = createLogger('debug');

  for (let i = 0; i < 100; i++) log.debug({}, 'fetching');

  expect(lines).toHaveLength(100);
});

test('long texts, lists and errors in a log line are truncated', () => {
  const { log, lines } = createLogger();
  const long = 'x'.repeat(1_000_000);

  log.warn({ text: long, list: Array(1_000).fill('topic'), error: new Error(long), short: 'kept' }, long);

  expect(JSON.stringify(lines[0]).length).toBeLessThan(20_000);
  expect(lines[0]).toMatchObject({ text: expect.stringMatching(/^x{4000}\.\.\. \(1000000 characters\)$/), short: 'kept' });
  expect((lines[0]!['list'] as string[]).at(-1)).toBe('... (1000 items)');
});

import { expect, test } from 'vitest';
import { type AuditLine, createLeveledLogger, DiskError, levelsOf, silentLogger } from '#platform';
import { SimulatedWorld } from '#simulated';
import { AuditLog } from './audit-log.ts';
import { type AuditWriterOptions, createAuditWriter } from './audit-writer.ts';

const alice = { type: 'User', name: 'alice' };
const denial = {
  principal: alice,
  host: '10.0.0.7',
  operation: 'read',
  resourceType: 'topic',
  resourceName: 'orders',
  rule: 'no ACL of the resource',
} as const;

const client = { principal: alice, host: '10.0.0.7' };
const wrongPassword = { user: 'bob', host: '10.0.0.8', mechanism: 'PLAIN', reason: 'wrong password' };

function openAuditLog(options: AuditWriterOptions = { path: '/audit.log', isOpen: false }) {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock, disk } = world.node('a').platform;
  const printed: AuditLine[] = [];
  const log = createLeveledLogger(silentLogger, 'silent');
  const open = () => new AuditLog({ clock, output: createAuditWriter({ log, disk, auditOutput: (line) => printed.push(line) }, options) });
  const text = (path = '/audit.log') => disk.readFile(path).toString();
  const lines = (path?: string) =>
    text(path)
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line));
  return { world, disk, levels: levelsOf(log)!, audit: open(), open, printed, text, lines };
}

test('the audit log file has one JSON object per line, and keeps the lines of earlier processes', () => {
  const { audit, open, lines, printed } = openAuditLog();
  audit.login(client, 'SCRAM-SHA-256');
  audit.join({ brokerId: 4, host: '10.0.0.4', tokenId: 'abc' });
  audit.failedJoin({ host: '10.0.0.5', reason: 'the token has expired' });

  open().change(client, 'CreateAcls', ['allow User:bob']);

  expect(lines()).toMatchObject([
    { log: 'audit', event: 'login', principal: 'User:alice', host: '10.0.0.7', mechanism: 'SCRAM-SHA-256' },
    { log: 'audit', event: 'join', brokerId: 4, tokenId: 'abc' },
    { log: 'audit', event: 'failed-join', host: '10.0.0.5' },
    { log: 'audit', event: 'change', principal: 'User:alice', api: 'CreateAcls', changes: ['allow User:bob'] },
  ]);
  expect(printed).toEqual([]);
});

test('a name in the audit log cannot forge a log line or send escape sequences to a terminal', () => {
  const { audit, text, lines } = openAuditLog();
  const user = 'a\n{"event":"login"}\u001b[2J\u009b2J\u007f';

  audit.failedLogin({ ...wrongPassword, user });

  expect(text().slice(0, -1)).not.toMatch(/\p{Cc}/u);
  expect(lines()).toMatchObject([{ event: 'failed-login', user }]);
});

test('after the file was rotated, the next line is in a new file', () => {
  const { audit, disk, lines } = openAuditLog();
  audit.login(client, 'first');

  disk.rename('/audit.log', '/audit.log.1');
  audit.login(client, 'second');

  expect([lines('/audit.log.1'), lines()]).toMatchObject([[{ mechanism: 'first' }], [{ mechanism: 'second' }]]);
});

test('while the disk is full, audit lines go to the process output, and a partly written line does not damage the next line', () => {
  const { audit, disk, printed, text } = openAuditLog();
  const append = disk.append.bind(disk);
  disk.append = (path, bytes) => {
    append(path, bytes.subarray(0, 10));
    throw new DiskError('ENOSPC', path, 'no space left');
  };

  audit.login(client, 'first');
  disk.append = append;
  audit.login(client, 'second');

  expect(printed).toMatchObject([{ mechanism: 'first' }]);
  expect(JSON.parse(text().split('\n')[1]!)).toMatchObject({ mechanism: 'second' });
});

test.each([
  { isOpen: false, level: 'silent', count: 1 },
  { isOpen: true, level: 'warn', count: 0 },
  { isOpen: true, level: 'info', count: 1 },
] as const)('with isOpen=$isOpen and the log level $level, a change prints $count lines', ({ isOpen, level, count }) => {
  const { audit, levels, printed } = openAuditLog({ isOpen });
  levels.root = level;

  audit.change(client, 'CreateTopics', ['create topic orders']);

  expect(printed).toHaveLength(count);
});

test('all changes of a large request are logged, in lines of less than 4 KB', () => {
  const { audit, lines } = openAuditLog();
  const changes = Array.from({ length: 10_000 }, (_, index) => `create topic ${index}`);

  audit.change(client, 'CreateTopics', changes);

  expect(lines().flatMap((line) => line.changes)).toEqual(changes);
  expect(Math.max(...lines().map((line) => JSON.stringify(line).length))).toBeLessThan(4_000);
});

test('the count of a repeated denial is written by a timer, even if no further denial occurs', async () => {
  const { world, audit, lines } = openAuditLog();

  for (let i = 0; i < 5; i++) audit.denial(denial);
  audit.denial({ ...denial, operation: 'write' });
  await world.run({ forMs: 1_500 });

  expect(lines().map(({ operation, repeated }) => [operation, repeated])).toEqual([
    ['read', undefined],
    ['write', undefined],
    ['read', 4],
  ]);
});

test('a denied client that retries for ten minutes causes few audit lines, and after shutdown their counts cover all denials', async () => {
  const { world, audit, lines } = openAuditLog();

  for (let i = 0; i < 1_200; i++) {
    audit.denial(denial);
    await world.run({ forMs: 500 });
  }
  audit.flush();

  expect(lines().length).toBeLessThan(20);
  expect(lines().reduce((sum, { repeated = 1 }) => sum + repeated, 0)).toBe(1_200);
});

test('a flood of denials from one client is only counted, and other clients and changes are still logged', async () => {
  const { world, audit, lines } = openAuditLog();

  for (let i = 0; i < 3_000; i++) audit.denial({ ...denial, resourceType: 'group', resourceName: `${i}`.padEnd(32_000, 'x') });
  audit.denial({ ...denial, host: '10.0.0.9' });
  audit.change(client, 'DeleteTopics', ['delete topic orders']);
  await world.run({ forMs: 1_500 });

  expect(lines()).toHaveLength(1_003);
  expect(JSON.stringify(lines()[0]).length).toBeLessThan(1_000);
  expect(lines().slice(-3)).toMatchObject([{ host: '10.0.0.9' }, { event: 'change' }, { event: 'denial', omitted: 2_000 }]);
});

test('the audit log limits an unauthenticated client to 100 lines, then two per second, but still logs other clients', async () => {
  const { world, audit, lines } = openAuditLog();

  for (let i = 0; i < 6_000; i++) {
    audit.failedLogin({ ...wrongPassword, user: `${i}`.padEnd(5_000, 'x'), host: `2001:db8::${i}` });
    if (i % 100 === 99) await world.run({ forMs: 1_000 });
  }
  audit.failedLogin(wrongPassword);
  audit.flush();

  expect(lines().length).toBeLessThanOrEqual(100 + 2 * 60 + 1);
  expect(JSON.stringify(lines()[0]).length).toBeLessThan(1_000);
  expect(lines().reduce((sum, { omitted = 1 }) => sum + omitted, 0)).toBe(6_001);
  expect(lines()).toContainEqual(expect.objectContaining({ user: 'bob' }));
});

test('the audit log rate stays bounded if an unauthenticated client repeats a growing list of failed logins', async () => {
  const { world, audit, lines } = openAuditLog();

  for (let second = 0; second < 600; second++) {
    for (let i = 0; i < 2 * second; i++) audit.failedLogin({ ...wrongPassword, user: `${i >> 1}` });
    await world.run({ forMs: 1_000 });
  }

  const all = lines();
  const lastMinute = all.filter(({ time }) => Date.parse(time) > Date.parse(all.at(-1).time) - 60_000);
  expect(lastMinute.length).toBeLessThanOrEqual(3 * 60);
});

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { startCluster } from '../../../src/index.ts';

test.each([
  { damage: 'range', finding: 'offsets 1 to 1 of orders-0', outcome: { leader: 1, givenUp: false }, changes: ['give up offsets 1 to 1'] },
  {
    damage: 'log',
    finding: 'has no leader',
    outcome: { elect: 1, elected: false },
    changes: ['salvage the corrupt log', 'elect broker 1 as the unclean leader'],
  },
])(
  '`topic recover` for a damaged $damage needs DESCRIBE for a dry run and ALTER for changes, which are audited',
  async ({ damage, finding, outcome, changes }) => {
    const directory = mkdtempSync(join(tmpdir(), 'recover-'));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const auditFile = join(directory, 'audit.log');
    await using cluster = await startCluster({
      directory,
      storage: 'disk',
      topics: ['orders'],
      config: { 'audit.log.file': auditFile },
      security: {
        users: { admin: 'secret', viewer: 'secret', app: 'secret' },
        acls: [
          { user: 'admin', allow: 'all', cluster: true, topic: '*' },
          { user: 'viewer', allow: 'describe', cluster: true, topic: '*' },
          { user: 'app', allow: 'all', topic: '*' },
        ],
      },
    });
    const runAs = (user: string, line: string) => {
      writeFileSync(join(directory, user), cluster.clientSettings(user).properties);
      return runInProcess([...line.split(' '), `--command-config=${join(directory, user)}`]);
    };
    for (const value of ['first', 'second', 'third']) await cluster.produce('orders', [{ value: value.padEnd(5000) }]);
    await cluster.broker(1).stop();
    const segment = join(directory, '1', 'orders-0', `${'0'.repeat(20)}.log`);
    writeFileSync(segment, readFileSync(segment, 'latin1').replace('second', 'sacond'), 'latin1');
    if (damage === 'log') writeFileSync(`${segment}.swap`, 'garbage');
    await cluster.broker(1).start();
    // This read finds the damage.
    void cluster.records('orders').catch(() => {});
    await expect.poll(async () => (await runAs('admin', 'doctor')).output).toContain(finding);

    const { plan, partitions } = JSON.parse((await runAs('viewer', 'topic recover --json')).output);
    const execute = `topic recover --execute --plan=${plan}`;

    expect(partitions).toMatchObject([{ ...outcome, loss: { damagedRanges: [{ startOffset: 1, endOffset: 2 }], tail: null } }]);
    expect((await runAs('app', 'topic recover')).errors).toContain('CLUSTER_AUTHORIZATION_FAILED');
    expect((await runAs('viewer', execute)).errors).toContain('CLUSTER_AUTHORIZATION_FAILED');
    expect(await runAs('admin', execute)).toMatchObject({ code: 0 });
    expect((await runAs('app', 'consume orders -e -f %o,')).output).toBe('0,2,');
    const audit = readFileSync(auditFile, 'utf8');
    for (const change of changes) expect(audit).toMatch(new RegExp(`User:admin.*${change} of orders-0`));
  },
);

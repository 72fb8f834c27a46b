/** A user without any permission: every command of the CLI that uses a cluster fails, prints no hidden names and changes nothing. */
import { writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runInProcess } from '../../../src/products/cli/testing-in-process.ts';
import { DenyAllCluster } from './deny-all-cluster.ts';

let denyAll: DenyAllCluster;
let directory: string;
let before: string;

beforeAll(async () => {
  denyAll = await DenyAllCluster.start(2);
  before = await denyAll.describeState();
  directory = await mkdtemp(join(tmpdir(), 'no-access-'));
  writeFileSync(join(directory, 'password'), 'secret');
}, 60_000);
afterAll(async () => {
  await denyAll?.[Symbol.asyncDispose]();
  await rm(directory, { recursive: true, force: true });
});

/** Lists show only what the user may describe, so they succeed and are empty. */
const lists = ['topic list', 'topic describe', 'group list'];

test.each([
  ...lists,
  'topic describe hidden',
  'topic create new --partitions=1',
  'topic delete hidden',
  'topic empty hidden',
  'topic copy hidden copied',
  'group describe hidden',
  'group reset hidden --topic=hidden --to-earliest --execute',
  'group delete hidden',
  'group delete-offsets hidden --topic=hidden',
  'config describe topic hidden',
  'config describe broker 1',
  'config set topic hidden retention.ms=1000',
  'config unset topic hidden retention.ms',
  'quorum describe',
  'cluster retire 2 --yes',
  'cluster balance',
  'cluster status',
  'topic alter hidden --replication-factor=1',
  'user list',
  'user add mallory --password-file=PASSWORD',
  'user remove alice',
  'acl list',
  'acl add --user=mallory --allow=all --topic=*',
  'acl remove --user=alice',
  'quota list',
  'quota set producer_byte_rate=1 --user=alice',
  'quota remove --user=alice',
  'consume hidden',
  'tail hidden',
])(
  '%s is refused',
  async (command) => {
    const args = command.replace('PASSWORD', join(directory, 'password')).split(' ');

    const { code, output, errors } = await runInProcess([...args, `--bootstrap-server=${denyAll.brokers.bootstrap}`]);

    const printed = `${output}${errors}`;
    if (lists.includes(command)) expect(printed).not.toContain('hidden');
    else expect(code, printed).not.toBe(0);
    expect(code, `invalid command line: ${printed}`).not.toBe(2);
    expect(await denyAll.describeState()).toBe(before);
  },
  60_000,
);

/** Runs the commands of the pages about operating tasks, one page after the other, against one cluster of real brokers. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mainFile, Program } from '#cli/testing.ts';
import { codeBlocksOf, hasShellCommands } from '../support/pages.ts';
import { Cluster, eventually, runCommand } from './cluster.ts';

let cluster: Cluster;
const records = Array.from({ length: 120 }, (_, index) => `record ${index}`);

const brokerCommand = (id: number) =>
  `kafka-lite-cluster broker --id=${id} --port=808${id - 1} --peers=localhost:8080,localhost:8081,localhost:8082`;

const resizePage = 'docs/operating/resize.md';

/** @param section a heading of the second level; by default, the whole page */
const commandsOf = (page: string, section?: string) =>
  codeBlocksOf(page)
    .filter((block) => hasShellCommands(block) && (section === undefined || block.section === section))
    .flatMap(({ code }) => code.trimEnd().split('\n'));

/** Starts a line as a reader would, with the ports of the test cluster. @param first the broker that stands for localhost:8080 */
function start(line: string, first = 1): Program {
  const command = line
    .replaceAll(/\b808([0-4])\b/g, (_, digit: string) => String(cluster.port(first + Number(digit))))
    .replace(/^kafka-lite-cluster/, `"${process.execPath}" "${mainFile}"`);
  return new Program('bash', ['-c', `exec ${command}`], { cwd: cluster.directory, env: { KAFKA_BOOTSTRAP_SERVERS: cluster.address(1) } });
}

/** Runs a line until it succeeds, or until its broker is ready. @returns stdout and stderr */
async function run(line: string, first?: number): Promise<string> {
  const program = start(line, first);
  const id = Number(/ broker --id=(\d+)/.exec(line)?.[1]);
  if (id > 0) {
    cluster.brokers.set(id, program);
    await cluster.untilReady([id]);
  } else expect(await program.ended, `${line}\n${program.output}${program.errors}`).toBe(0);
  return program.output + program.errors;
}

async function runSection(section: string): Promise<string> {
  let printed = '';
  for (const line of commandsOf(resizePage, section)) printed += await run(line);
  return printed;
}

async function describeCluster() {
  const { brokers } = JSON.parse((await cluster.get(1, '/v1/brokers')).body) as { brokers: { id: number }[] };
  const { partitions } = JSON.parse((await cluster.get(1, '/v1/topics/orders/partitions')).body) as {
    partitions: { replicas: number[] }[];
  };
  const replicas = partitions.flatMap((partition) => partition.replicas);
  return Object.fromEntries(brokers.map(({ id }) => [id, replicas.filter((replica) => replica === id).length]));
}

const untilReplicas = (holds: (counts: Record<number, number>) => boolean) => eventually(describeCluster, holds);

beforeAll(async () => {
  cluster = await Cluster.plan(5);
  await Promise.all([1, 2, 3].map((id) => run(brokerCommand(id))));
  await run('kafka-lite-cluster topic create orders --partitions=8 --replication-factor=2');
  const producer = runCommand(['produce', 'orders', '-b', cluster.address(1)]);
  producer.type(`${records.join('\n')}\n`);
  producer.endInput();
  expect(await producer.ended, producer.errors).toBe(0);
}, 60_000);
afterAll(() => cluster?.destroy());

test('when a cluster grows to four brokers, the new broker gets its share of the replicas', { timeout: 90_000 }, async () => {
  const printed = await runSection('Add a broker');

  expect(printed).toContain('4 of 4 brokers running');
  expect(printed).toContain('The cluster is balanced.');
  expect(printed).toContain('orders has 3 replicas of each partition.');
  expect(Object.values(await describeCluster()).reduce((sum, count) => sum + count)).toBe(24);
});

test('upgrade: the documented checks before and after each broker restart pass during a rolling restart', {
  timeout: 120_000,
}, async () => {
  const [safeToStop, caughtUp, ...others] = commandsOf('docs/operating/upgrade.md');
  expect(others).toEqual([]);

  for (const id of [1, 2, 3]) {
    await run(safeToStop!, id);
    expect(await cluster.end(id, 'SIGTERM')).toBe(0);
    cluster.brokers.set(id, start(brokerCommand(id)));
    await run(caughtUp!, id);

    expect(JSON.parse((await cluster.get(id, '/readyz')).body)).toMatchObject({ partitionsNotInSync: 0 });
  }
});

test('without a majority of the voters, cluster status shows which brokers are down', { timeout: 90_000 }, async () => {
  for (const id of [2, 3]) await cluster.end(id, 'SIGKILL');
  // If broker 1 is the controller, it resigns only after a few seconds.
  await eventually(
    () => cluster.get(1, '/readyz'),
    ({ body }) => body.includes('no controller'),
  );

  // Broker 1 may have won an election between the two kills. It is then not ready, but reports itself as the controller until it resigns.
  const { output } = await eventually(
    async () => {
      const status = start('kafka-lite-cluster cluster status --json');
      return { code: await status.ended, output: status.output };
    },
    ({ code }) => code === 4,
  );

  expect(JSON.parse(output).brokers).toMatchObject(['running', 'down', 'down', 'running'].map((state) => ({ state })));
  await Promise.all([2, 3].map((id) => run(brokerCommand(id))));
  await run(commandsOf('docs/operating/upgrade.md')[0]!, 4);
});

test('replace: a new broker takes over from a dead one', { timeout: 90_000 }, async () => {
  await cluster.end(4, 'SIGKILL');

  expect(await runSection('Replace a broker')).toContain('Retired: broker 4');

  await untilReplicas((counts) => Object.keys(counts).join() === '1,2,3,5' && counts[5]! > 0);
});

test('shrink: one broker remains, with all records', { timeout: 90_000 }, async () => {
  let printed = '';
  // The fourth broker is now broker 5.
  for (const line of commandsOf(resizePage, 'Remove a broker')) printed += await run(line.replace('retire 4', 'retire 5'));
  for (const id of [2, 3, 5]) await cluster.end(id, 'SIGKILL');

  expect(printed).toContain('the replication factor falls from 3 to 1 for orders');
  expect(printed).toContain('Broker 1 will be the only voter.');
  expect(await describeCluster()).toEqual({ 1: 8 });
  expect((await run('kafka-lite-cluster consume orders --exit')).trimEnd().split('\n').sort()).toEqual(records.toSorted());
  await run('kafka-lite-cluster topic create later');
});

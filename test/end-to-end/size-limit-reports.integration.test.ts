import { afterAll, beforeAll, expect, test } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokersInProcess } from '../support/brokers-in-process.ts';

const limit = 'log.retention.total.size';
const poll = { timeout: 20_000 };
const shortening = /log\.retention\.total\.size has shortened busy: the oldest record of partition 0 on broker 2 is 2 h( \d min)? old/;
let brokers: BrokersInProcess;
let api: KafkaHttp;

const run = async (command: string) => (await runInProcess([...command.split(' '), '-b', brokers.bootstrap])).output;
const metricsOf = async (id: number) => (await fetch(brokers.url(id - 1, '/metrics'))).text();

/** Writes records of 100 kB that are two hours old. */
async function fill(topic: string, count: number): Promise<void> {
  const record = { key: 'a', value: 'x'.repeat(100_000), timestamp: Date.now() - 7_200_000 };
  for (let index = 0; index < count; index++) await api.writeRecords({ topic, records: [record] });
}

// Only broker 2 has a limit. The tests depend on the previous ones.
beforeAll(async () => {
  brokers = await BrokersInProcess.start(3);
  api = createClient(brokers.url(0, ''));
  await run(`config set broker 2 ${limit}=2MiB`);
  const config = { 'segment.bytes': '1MiB' };
  for (const name of ['busy', 'quiet']) await api.createTopic({ name, partitions: 1, replicationFactor: 3, config });
  await fill('quiet', 1);
  await run('group reset billing --topic=busy --to-earliest --execute');
  await fill('busy', 40);
}, 60_000);
afterAll(() => brokers?.[Symbol.asyncDispose]());

test('topic describe and the HTTP API name only the shortened topic', async () => {
  await expect.poll(() => run('topic describe busy'), poll).toMatch(shortening);

  const { topics } = await api.listTopics({ totals: true });

  expect(topics.map(({ name, shortened }) => [name, shortened?.broker])).toEqual([
    ['busy', 2],
    ['quiet', undefined],
  ]);
  expect(await run('topic describe quiet')).not.toContain(limit);
  expect(JSON.parse(await run('topic describe busy --json'))).toMatchObject([{ shortened: { partition: 0, broker: 2 } }]);
});

test('doctor notes the shortened topic, and has no warning about the limit', async () => {
  const output = await run('doctor');

  expect(output.match(/^.*Shortened topic.*$/gm)).toEqual([expect.stringMatching(new RegExp(`^note .*${shortening.source}`))]);
  expect(output).not.toContain('Size limit of broker');
});

test('only the broker with the limit has its metrics', async () => {
  await expect.poll(() => metricsOf(2), poll).toMatch(/^kafkalite_log_size_limit_bytes 2097152$/m);

  const page = await metricsOf(2);

  expect(page).toMatch(/^kafkalite_log_size_protected_bytes \d+$/m);
  expect(page.match(/^kafkalite_topic_shortened.*/gm)).toEqual([expect.stringMatching(/age_seconds\{topic="busy"\} 7[23]\d\d\b/)]);
  expect(await metricsOf(1)).not.toMatch(/kafkalite_(log_size|topic_shortened)_/);
});

test.each([
  { value: '1MiB', brokers: [1, 3], because: 'broker 2 has its own limit' },
  { value: '10GiB', brokers: [], because: 'the logs are smaller' },
  { value: '80%', brokers: [], because: 'the logs take less of the disk' },
  { value: '-1', brokers: [], because: 'that is no limit' },
])('a default limit of $value would delete records on the brokers $brokers: $because', async ({ value, brokers: ids }) => {
  const { losses } = await api.checkClusterConfig({ config: { [limit]: value } });

  expect(losses).toEqual(ids.map((id) => expect.stringMatching(`on broker ${id}, to shrink its logs from .* MiB to 1.0 MiB`)));
});

test('the diagnosis names the limit for records that a group has lost to it, but not for those that a user has deleted', async () => {
  await run(`config set broker default ${limit}=2MiB`);
  await expect.poll(() => run('group describe billing'), poll).toContain(`The limit ${limit} has shortened busy`);

  await run('topic empty busy');

  await expect.poll(() => run('group describe billing'), poll).not.toContain(limit);
  expect(await run('group describe billing')).toContain('Records were deleted before the group read them');
});

test('doctor warns when protected records approach the limit', { timeout: 60_000 }, async () => {
  await api.createTopic({ name: 'kept', partitions: 1, replicationFactor: 3, config: { 'retention.ms': -1 } });

  await fill('kept', 18);

  await expect.poll(() => run('doctor'), poll).toMatch(/^warn {2}Size limit of broker 2: .* has too little to delete.*\n.*full-disk\.md/m);
});

test('a change that ends the protection of a topic names the records that the limit would delete', async () => {
  const lossesOf = async (config: Record<string, string>) => (await api.checkTopicConfig({ topic: 'kept', config })).losses;
  expect(await lossesOf({ 'retention.ms': '86400000' })).toEqual([]);

  await fill('kept', 10);

  expect(await lossesOf({ 'retention.ms': '86400000' })).toEqual([
    `the oldest records of topic kept, if it is among the largest, because the logs of brokers 1, 2 and 3 exceed ${limit}`,
  ]);
  expect(await lossesOf({ 'retention.ms': '-1', 'segment.bytes': '2097152' })).toEqual([]);
});

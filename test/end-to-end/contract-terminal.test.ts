import { expect, onTestFinished, test } from 'vitest';
import { runMainInTerminal } from '#cli/testing.ts';
import { Cluster } from './cluster.ts';

test('the interactive producer and consumer work on a terminal', async () => {
  const cluster = await Cluster.start(3);
  onTestFinished(() => cluster.destroy());
  await cluster.post(1, '/create-topic', { topic: 'typed', partitions: 3 });
  const producer = runMainInTerminal(['producer', `--meta=${cluster.address(2)}`]);
  const consumer = runMainInTerminal(['consumer', `--meta=${cluster.address(2)}`]);
  for (const client of [producer, consumer]) {
    onTestFinished(() => client.signal('SIGKILL'));
    await client.until('Enter topic: ');
    client.type('typed\r');
    await client.until('Partition?> ');
    client.type('1\r');
  }
  await producer.until("Type messages (or 'exit'):");
  producer.type('Hello World\r');
  await producer.until('offset: 0');
  producer.type('exit\r');

  expect(await producer.ended).toBe(0);
  await consumer.until('[Offset 0] Hello World');
  consumer.type('\u0003');
  expect(await consumer.ended).toBe(130);
});

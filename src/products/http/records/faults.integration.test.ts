import { afterEach, beforeEach, expect, test } from 'vitest';
import { NetworkError, SeededRandom } from '#platform';
import { eventsIn, type RecordServer, startRecordServer } from './testing.ts';

const partitions = 3;
const records = 150;

let server: RecordServer;
beforeEach(async () => {
  server = await startRecordServer();
  server.cluster.addTopic('orders', partitions);
});
afterEach(() => server.close());

/** Follows the topic, loses the connection again and again, and continues after the last event. Returns the values by partition. */
async function followWithInterruptions(random: SeededRandom): Promise<number[][]> {
  const values: number[][] = Array.from({ length: partitions }, () => []);
  for (let lastId = '', count = 0; count < records;) {
    const stream = await server.read('/v1/topics/orders/records?from=earliest', 'text/event-stream', { 'last-event-id': lastId });
    await new Promise((resolve) => setTimeout(resolve, 20 + random.below(200)));
    stream.stop();
    // The last event may be incomplete.
    for (const { id, data } of eventsIn(stream.text.slice(0, stream.text.lastIndexOf('\n\n') + 1))) {
      values[Number(data['partition'])]!.push(Number(data['value']));
      lastId = id;
      count++;
    }
  }
  return values;
}

test.each([1, 2])(
  'clients get each record once and in order while leaders move and connections break (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const leaders = server.cluster.topics.get('orders')!;
    server.cluster.intercept = ({ api }) => {
      if (api !== 'Fetch' || random.below(10) > 0) return undefined;
      leaders[random.below(partitions)]!.leader = 1 + random.below(3);
      if (random.below(2) === 0) throw new NetworkError('ECONNRESET', 'the connection was lost');
      return undefined;
    };
    const clients = [1, 2, 3, 4].map((client) => followWithInterruptions(new SeededRandom(seed * 100 + client)));

    for (let value = 0; value < records; value++) {
      server.append('orders', value % partitions, String(value));
      if (random.below(3) === 0) await new Promise((resolve) => setTimeout(resolve, random.below(20)));
    }

    const expected = Array.from({ length: partitions }, (_, partition) =>
      Array.from({ length: records / partitions }, (_, index) => index * partitions + partition),
    );
    for (const values of await Promise.all(clients)) expect(values).toEqual(expected);
  },
  60_000,
);

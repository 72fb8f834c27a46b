import { buildRecordBatch } from '#protocol';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { until } from '../../support/until.ts';

/**
 * Makes three brokers lose records of partition 0. Its leader acknowledges them with acks=1 while the followers are frozen, and then
 * freezes until it is replaced.
 * @returns the id of that leader
 */
export async function loseRecords(brokers: BrokerProcesses, topic: string): Promise<number> {
  using client = new KafkaClient(brokers.bootstrap);
  const write = (acks: number, sender = client) =>
    sender.produce(topic, 0, buildRecordBatch({ records: [{ value: Buffer.from('paid') }] }), acks);
  const signal = (ids: readonly number[], name: NodeJS.Signals) => ids.map((id) => process.kill(brokers.pid(id), name));
  await until(async () => (await write(-1)).errorCode === 'NONE');
  const { leader } = client.partitionsOf(topic)[0]!;
  const followers = brokers.ids.filter((id) => id !== leader);

  signal(followers, 'SIGSTOP');
  // The waiting fetches of the followers can still carry the first records.
  for (let count = 0; count < 20; count++) await write(1);
  signal([leader], 'SIGSTOP');
  signal(followers, 'SIGCONT');
  // Without a record of its own, the next leader could step down for the longer log, and nothing would be lost.
  using others = new KafkaClient(followers.map((id) => `localhost:${brokers.port(id)}`).join());
  await until(() => others.refresh().then(() => followers.includes(others.partitionsOf(topic)[0]!.leader)));
  await until(async () => (await write(-1, others)).errorCode === 'NONE');
  signal([leader], 'SIGCONT');
  return leader;
}

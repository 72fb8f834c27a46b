import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '#platform';
import type { KafkaClient } from '../../support/kafka-client.ts';
import { acksOneProducers } from '../../support/load/acks-one-producers.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { untilRead } from '../../support/load/retry.ts';
import { until } from '../../support/until.ts';
import { Ledger } from './ledger.ts';
import { type PoweredCluster, timeoutMs } from './powered-cluster.ts';
import { LibrdkafkaRecords, ThirdPartyRecords } from './third-party.ts';
import { CommittedOffsets, CompactedTable, Control, NewTopics, Transactions, type Workload } from './workloads.ts';

/** Additional cuts while the control has lost nothing. On a slow machine, its few records may all be flushed. */
const maxExtraCuts = 10;
/** Every tenth check reads all records again. The others read only the new records. */
const fullCheckEvery = 10;

export interface PowerCutOptions {
  readonly cuts: number;
  /** Seed for the times of the cuts and for the written records. The timing of the brokers still varies between runs. */
  readonly seed: number;
  progress(line: string): void;
}

/** Repeatedly cuts the power of a cluster under load, and checks it after each restart. @returns the problems of the first bad cut */
export async function runPowerCuts(cluster: PoweredCluster, { cuts, seed, progress }: PowerCutOptions): Promise<string[]> {
  const random = new SeededRandom(seed);
  cluster.start();
  await cluster.brokers.waitUntilReady(cluster.brokers.ids, timeoutMs, (health) => health.votes);
  const clients = await LoadClients.connect(cluster.brokers.bootstrap, undefined);
  using client = clients.createKafkaClient();
  const control = new Control(clients);
  const workloads: Workload[] = [
    new Ledger(clients, random.fork('ledger')),
    new LibrdkafkaRecords(clients.createKafkaClient(), cluster.brokers.bootstrap, progress),
    ...acksOneProducers().map((producer) => new ThirdPartyRecords(clients.createKafkaClient(), cluster.brokers.bootstrap, producer)),
    new CompactedTable(clients, random.fork('table')),
    new Transactions(clients),
    new CommittedOffsets(clients),
    new NewTopics(clients),
    control,
  ];
  for (const workload of workloads) await workload.prepare();

  for (let cut = 1; cut <= cuts + (control.lost === 0 ? maxExtraCuts : 0); cut++) {
    const [startTime, lostBefore] = [performance.now(), control.lost];
    const before = workloads.map(({ acknowledged }) => acknowledged);
    const counts = () => workloads.map(({ name, acknowledged }, index) => `${acknowledged - before[index]!} ${name}`).join(', ');
    await Promise.all(workloads.map((workload) => workload.start()));
    await until(() => workloads.every(({ acknowledged }, index) => acknowledged > before[index]!), { forMs: timeoutMs, details: counts });
    await sleep(random.below(800));

    const cutting = cluster.cutPower();
    const stopped = Promise.all(workloads.map((workload) => workload.stop()));
    await cutting;
    const cutsRecovery = random.below(5) === 0;
    if (cutsRecovery) {
      await cluster.startUntilRecovery();
      await sleep(random.below(200));
      await cluster.cutPower();
    }
    cluster.start();
    await cluster.brokers.waitUntilReady(cluster.brokers.ids, timeoutMs);
    await waitUntilAllInSync(client);

    const isFull = cut % fullCheckEvery === 0 || cut >= cuts;
    const checked = stopped.then(() => Promise.all(workloads.map((workload) => workload.check(isFull))));
    const late = sleep(2 * timeoutMs, ['the clients or the checks did not finish in time'], { ref: false });
    const problems = [...(await Promise.race([checked, late])).flat(), ...cluster.problems, ...cluster.loggedErrors()];
    const seconds = ((performance.now() - startTime) / 1000).toFixed(1);
    progress(`cut ${cut}${cutsRecovery ? ' and during recovery' : ''}, ${seconds} s: ${counts()} (${control.lost - lostBefore} lost)`);
    if (problems.length > 0) return problems;
  }
  for (const workload of workloads) await workload.close();
  clients.close();
  return control.lost > 0 ? [] : ['the topic with flush.mode=os has lost no record, so the cuts prove nothing'];
}

/** Waits until every partition has a leader and a full ISR. */
async function waitUntilAllInSync(client: KafkaClient): Promise<void> {
  const findUnhealthy = () =>
    client.topics.flatMap((topic) =>
      client
        .partitionsOf(topic)
        .filter(({ leader, isr, replicas }) => leader === -1 || isr.length < replicas.length)
        .map(({ partition, leader, isr }) => `${topic}-${partition} has leader ${leader} and ISR [${isr}]`),
    );
  await until(
    async () => {
      await untilRead(client, () => client.refresh());
      return findUnhealthy().length === 0;
    },
    { forMs: timeoutMs, details: () => findUnhealthy().join('; ') },
  );
}

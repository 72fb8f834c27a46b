import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '#platform';
import { LoadClients } from '../../support/load/clients.ts';
import { belongsToLoad, MixedLoad } from '../../support/load/mixed-load.ts';
import { untilRead } from '../../support/load/retry.ts';
import { createOneOfEverything } from './create-everything.ts';
import { Deployment, type DeploymentOptions, type System } from './deployment.ts';
import { compareInventories, takeInventory } from './inventory.ts';

export interface RoundsOptions extends DeploymentOptions {
  /** Number of moves to Apache Kafka and back. */
  readonly rounds: number;
  readonly seed: number;
  /** Load before each move, in milliseconds. */
  readonly loadMs: number;
  progress(line: string): void;
}

/** A command needs about this time to prepare the data. */
const maxInterruptionMs = 2_000;

/** Internal topics change with the load, and with the start of a program. */
const isKept = (name: string) => !belongsToLoad(name) && !name.startsWith('__');

/** Moves a cluster under load to Apache Kafka and back. @returns what was lost, duplicated or changed */
export async function runRounds({ brokers, isSecure, rounds, seed, loadMs, progress }: RoundsOptions): Promise<string[]> {
  const random = new SeededRandom(seed);
  const deployment = await Deployment.create({ brokers, isSecure });
  const problems: string[] = [];
  try {
    await deployment.start();
    const clients = await LoadClients.connect(deployment.bootstrap, deployment.clientSettings);
    const load = new MixedLoad(clients, seed);
    await load.start();
    // A slow request of the load must not close the connections of the checks.
    const { cluster } = await LoadClients.connect(deployment.bootstrap, deployment.clientSettings);
    const client = clients.createKafkaClient();
    const inventory = () => untilRead(client, () => takeInventory(cluster, isKept));
    for (let move = 0; move < 2 * rounds && problems.length === 0; move++) {
      const target: System = move % 2 === 0 ? 'Apache Kafka' : 'kafka-lite-cluster';
      await createOneOfEverything(cluster, `kept-${move}`, { hasAcls: isSecure });
      await sleep(loadMs);
      const before = await inventory();
      // The brokers are killed in a third of the moves, but at least once.
      const isClean = move !== 1 && random.below(3) > 0;
      await load.expectStop({ isClean });
      const startedAt = performance.now();
      await deployment.stop(isClean ? 'SIGINT' : 'SIGKILL');
      const stoppedAt = performance.now();
      await deployment.interruptMoveTo(target, random.below(maxInterruptionMs));
      const movedAt = performance.now();
      await deployment.moveTo(target);
      const seconds = (since: number, until: number) => ((until - since) / 1000).toFixed(1);
      const duration = `${seconds(startedAt, stoppedAt)} s to stop, ${seconds(movedAt, performance.now())} s to start ${target}`;
      load.expectStart({ isClean });
      const after = await inventory();
      problems.push(...compareInventories(before, after).map((line) => `move ${move + 1} to ${target}: ${line}`));
      progress(`move ${move + 1}: ${isClean ? 'stopped' : 'killed'}, ${duration}; ${before.size} checksums, ${load.summary}`);
    }
    await sleep(loadMs);
    problems.push(...(await load.check()));
    progress(load.summary);
  } catch (error) {
    problems.push((error as Error).stack ?? String(error));
  }
  // The clients of the load cannot stop while there is no cluster. They end with this process.
  await deployment.close({ keep: problems.length > 0 });
  if (problems.length > 0) progress(`FAILED, the data is in ${deployment.directory}\n${problems.slice(0, 20).join('\n').slice(0, 10_000)}`);
  return problems;
}

import { sleep } from '#platform';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import type { Chore } from '../plan/plan.ts';
import { brokerPort, type SimulatedCluster } from '../simulated-cluster.ts';
import type { GoalOperator } from './goal-operator.ts';
import { sendHttpRequest } from './http-exchange.ts';
import type { SimulatedClient } from './simulated-client.ts';
import { electPartitionLeaders } from './topic-actions.ts';
import { createTopicWithRetries } from './topic-requests.ts';

export interface RoutineOperatorOptions {
  readonly client: SimulatedClient;
  readonly cluster: SimulatedCluster;
  readonly goals: GoalOperator;
  /** Called before a clean stop. */
  expectStop(name: string): void;
  startReplay(topic: string): void;
}

/** The operator of the small-servers workload. It does one thing at a time, as the guides say, and waits for the result. */
export class RoutineOperator {
  /** The number of partitions of each topic that this operator has created. */
  readonly partitionCounts = new Map<string, number>();
  longestStopMs = 0;
  readonly #options: RoutineOperatorOptions;

  constructor(options: RoutineOperatorOptions) {
    this.#options = options;
  }

  async perform(chore: Exclude<Chore, { kind: 'pause-disks' }>): Promise<void> {
    const { client, cluster, goals } = this.#options;
    if (chore.kind !== 'create-topic' && 'topic' in chore && !this.partitionCounts.has(chore.topic)) return;
    switch (chore.kind) {
      case 'create-topic':
        await createTopicWithRetries(client, chore.topic);
        this.partitionCounts.set(chore.topic.name, chore.topic.partitions);
        return;
      case 'add-partitions':
        return this.#addPartitions(chore.topic, chore.total);
      case 'set-replicas':
        await goals.perform({ ...chore, atMs: 0, throttledRate: -1 });
        return goals.waitForGoals();
      case 'add-broker':
        await goals.perform({ kind: 'add', atMs: 0, count: 1, reusesId: false });
        await this.#waitForProbe(cluster.switchedOn.at(-1)!, 'caught-up?wait=5s');
        return this.perform({ kind: 'balance' });
      case 'balance':
        await goals.balance(-1);
        return goals.waitForGoals();
      case 'elect-preferred':
        return electPartitionLeaders(client, chore.topic, 0);
      case 'rolling-restart':
        for (const name of cluster.switchedOn) await this.#restart(name);
        return;
      case 'replay':
        return this.#options.startReplay(chore.topic);
    }
  }

  async #addPartitions(name: string, count: number): Promise<void> {
    const { client } = this.#options;
    const request = { topics: [{ name, count, assignments: null }], timeoutMs: 3000, validateOnly: false };
    while ((await client.findTopic(name))?.partitions.length !== count) {
      await client.send(client.chooseBroker(), createPartitions, request);
      await client.pauseRandomly();
    }
    this.partitionCounts.set(name, count);
  }

  /** Follows docs/operating/upgrade.md. */
  async #restart(name: string): Promise<void> {
    const { client, cluster, expectStop } = this.#options;
    await this.#waitForProbe(name, 'safe-to-stop?wait=5s&ignorePermanent=true');
    expectStop(name);
    const stopsAtMs = cluster.world.nowMs;
    await cluster.stop(name);
    this.longestStopMs = Math.max(this.longestStopMs, Math.round(cluster.world.nowMs - stopsAtMs));
    await sleep(client.clock, client.random.below(2000));
    cluster.start(name);
    await this.#waitForProbe(name, 'caught-up?wait=5s');
  }

  async #waitForProbe(host: string, probe: string): Promise<void> {
    const { client } = this.#options;
    const send = () => sendHttpRequest(client.platform, { host, port: brokerPort }, { method: 'GET', path: `/readyz/${probe}` });
    while ((await send())?.status !== 200) await client.pauseRandomly();
  }
}

import { closeSync, mkdirSync, openSync, readSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { runMain } from '#cli/testing.ts';
import { configResourceCodes } from '#metadata';
import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import type { KafkaClient, PartitionState } from '../../support/kafka-client.ts';
import { untilRead } from '../../support/load/retry.ts';
import { until } from '../../support/until.ts';

export const topic = 'handovers';

/** The directory in which `faulty-disk.ts` looks for the faults of a broker. */
export const faultsOf = (directory: string, id: number) => join(directory, `faults-${id}`);

export const kinds = ['election', 'reassignment', 'balance', 'stop', 'return', 'damage', 'slow disk'] as const;
export type Kind = (typeof kinds)[number];

/** Moves leaders. Each method returns when they have moved, and the cluster is healthy again. */
export class Moves implements Record<Kind, () => Promise<void>> {
  readonly #brokers: BrokerProcesses;
  readonly #client: KafkaClient;
  #turn = 0;

  constructor(brokers: BrokerProcesses, client: KafkaClient) {
    this.#brokers = brokers;
    this.#client = client;
  }

  async partitions(): Promise<readonly PartitionState[]> {
    await untilRead(this.#client, () => this.#client.refresh());
    return this.#client.partitionsOf(topic);
  }

  async election(): Promise<void> {
    await this.#preferFollowers();
    await this.#elect();
  }

  /** Replaces the replica of each leader. */
  async reassignment(): Promise<void> {
    await this.#reassign(({ leader, replicas }) => [
      ...this.#brokers.ids.filter((id) => !replicas.includes(id)),
      ...replicas.filter((id) => id !== leader),
    ]);
  }

  async balance(): Promise<void> {
    await this.#preferFollowers();
    const program = runMain(['cluster', 'balance', `--bootstrap-server=${this.#brokers.bootstrap}`]);
    if ((await program.ended) !== 0) throw new Error(`cluster balance failed: ${program.errors}`);
  }

  async stop(): Promise<void> {
    await this.#restart(await this.#nextLeader());
  }

  async return(): Promise<void> {
    await this.#preferFollowers();
    await this.#setAutoRebalance(true);
    await this.#waitFor('preferred leaders', ({ leader, replicas }) => leader === replicas[0]);
    await this.#setAutoRebalance(false);
  }

  async damage(): Promise<void> {
    await this.#elect();
    const { leader, partition } = (await this.partitions())[0]!;
    await this.#withFault(leader, 'no-repair', async () => {
      await this.#restart(leader, () =>
        flipBit(join(this.#brokers.dataDirectoryOf(leader), `${topic}-${partition}`, `${'0'.repeat(20)}.log`)),
      );
      await this.#elect();
      await untilRead(this.#client, () => this.#client.fetch(topic, partition, 0n));
      if ((await this.partitions())[0]!.leader === leader) throw new Error(`broker ${leader} still leads, so it was not damaged`);
    });
  }

  async 'slow disk'(): Promise<void> {
    const id = await this.#nextLeader();
    await this.#withFault(id, 'slow', () => this.#waitFor(`broker ${id} leads nothing`, ({ leader }) => leader !== id));
  }

  async #nextLeader(): Promise<number> {
    const partitions = await this.partitions();
    return partitions[this.#turn++ % partitions.length]!.leader;
  }

  async #restart(id: number, whileStopped = () => {}): Promise<void> {
    await this.#brokers.kill(id, 'SIGTERM');
    whileStopped();
    this.#brokers.startBroker(id);
    await this.#brokers.waitUntilReady([id]);
    await this.#waitFor('all replicas are in sync', ({ isr, replicas }) => isr.length === replicas.length);
  }

  async #withFault(id: number, fault: string, act: () => Promise<void>): Promise<void> {
    const faults = faultsOf(this.#brokers.directory, id);
    mkdirSync(faults, { recursive: true });
    writeFileSync(join(faults, fault), '');
    await act();
    rmSync(join(faults, fault));
    await this.#brokers.waitUntilInSync();
  }

  #preferFollowers(): Promise<void> {
    return this.#reassign(({ leader, replicas }) => [...replicas.filter((id) => id !== leader), leader]);
  }

  async #reassign(targetOf: (partition: PartitionState) => number[]): Promise<void> {
    const partitions = (await this.partitions()).map((each) => ({ partitionIndex: each.partition, replicas: targetOf(each) }));
    const targets = new Map(partitions.map(({ partitionIndex, replicas }) => [partitionIndex, replicas.join()]));
    await this.#client.send(alterPartitionReassignments, { timeoutMs: 15_000, topics: [{ name: topic, partitions }] });
    await this.#waitFor('the reassignment ends', ({ partition, replicas }) => replicas.join() === targets.get(partition));
  }

  /** An election may be cancelled on a busy machine, so repeat it. */
  async #elect(): Promise<void> {
    await until(async () => {
      await this.#client.send(electLeaders, { electionType: 0, topicPartitions: null, timeoutMs: 15_000 });
      return (await this.partitions()).every(({ leader, replicas }) => leader === replicas[0]);
    });
  }

  async #setAutoRebalance(isOn: boolean): Promise<void> {
    const configs = [{ name: 'auto.leader.rebalance.enable', configOperation: 0, value: String(isOn) }];
    const resources = [{ resourceType: configResourceCodes.broker, resourceName: '', configs }];
    await this.#client.send(incrementalAlterConfigs, { resources, validateOnly: false });
  }

  async #waitFor(what: string, holds: (partition: PartitionState) => boolean): Promise<void> {
    await until(async () => (await this.partitions()).every(holds), { details: () => what });
  }
}

/** Damages the first record of a log file. */
export function flipBit(path: string): void {
  const [file, byte, position] = [openSync(path, 'r+'), Buffer.alloc(1), 70];
  readSync(file, byte, 0, 1, position);
  writeSync(file, Buffer.from([byte[0]! ^ 1]), 0, 1, position);
  closeSync(file);
}

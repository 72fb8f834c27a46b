import type { Bucket, Catalog } from '#bucket';
import { findOffsetsOrThrow, latestTimestamp } from '#client';
import { BrokerProcesses } from '../../test/support/broker-processes.ts';
import { LoadClients } from '../../test/support/load/clients.ts';
import type { ObjectServer } from '../../test/support/object-servers.ts';
import { openServedBucket } from '../../test/support/served-bucket.ts';
import { until } from '../../test/support/until.ts';
import { freshBundle } from '../program.ts';

/** The ListOffsets timestamp for the first offset on the broker's disk (KIP-405). */
const earliestLocalTimestamp = -4n;

/** A single broker with a prefix of its own. */
export class BackedUpBroker {
  readonly processes: BrokerProcesses;
  readonly clients: LoadClients;
  readonly bucket: Bucket;
  #catalog: Catalog | undefined;

  private constructor(processes: BrokerProcesses, clients: LoadClients, bucket: Bucket) {
    this.processes = processes;
    this.clients = clients;
    this.bucket = bucket;
  }

  static async start({ url: root, environment }: ObjectServer, prefix: string): Promise<BackedUpBroker> {
    const url = `${root}/${prefix}`;
    const args = [`--bucket=${url}`];
    const bucket = await openServedBucket(url, environment);
    const processes = await BrokerProcesses.start(1, { program: freshBundle(), args, launch: () => ({ nodeArgs: [], env: environment }) });
    return new BackedUpBroker(processes, await LoadClients.connect(processes.bootstrap, undefined), bucket);
  }

  findEndOffsets(topic: string): Promise<bigint[]> {
    return this.#findOffsets(topic, latestTimestamp);
  }

  /** Waits until the bucket has all records of a topic. It polls the store, so that the broker spends no CPU time on that. */
  async waitForUpload(topic: string): Promise<void> {
    const ends = await this.findEndOffsets(topic);
    const hasAll = async () => {
      this.#catalog = await this.bucket.refreshCatalog(this.#catalog);
      const logs = this.#catalog.openLogs().filter((log) => log.topic === topic);
      return ends.every((end, partition) => (logs.find((log) => log.partition === partition)?.endOffset ?? 0n) >= end);
    };
    await until(hasAll, { forMs: 120_000, details: () => `the upload has not caught up\n${this.processes.stderr(1).slice(-2000)}` });
  }

  /** Waits until nine tenths of each partition is only in the bucket. */
  async waitUntilTiered(topic: string): Promise<void> {
    const isTiered = async () => {
      const ends = await this.findEndOffsets(topic);
      return (await this.#findOffsets(topic, earliestLocalTimestamp)).every((start, partition) => start * 10n >= ends[partition]! * 9n);
    };
    await until(isTiered, { forMs: 60_000, details: () => `the broker has not deleted the local records of ${topic}` });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.clients.close();
    this.bucket.store.close();
    await this.processes.stop();
  }

  async #findOffsets(topic: string, timestamp: bigint): Promise<bigint[]> {
    const { cluster } = this.clients;
    await cluster.refresh([topic]);
    const partitions = cluster.metadata.topics.byName(topic)!.partitions.map(({ partition }) => ({ topic, partition }));
    partitions.sort((a, b) => a.partition - b.partition);
    return (await findOffsetsOrThrow(cluster, partitions, timestamp)).map(({ offset }) => offset);
  }
}

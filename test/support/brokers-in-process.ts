import { Broker, type BucketOptions } from '#broker';
import { createHttpListener } from '#http';
import type { ClusterControls } from '#http/cluster-controls.ts';
import { nodePlatform } from '#platform';
import { SimulatedDisk } from '#simulated';
import { freePorts } from './ports.ts';

/** Runs a cluster of brokers in the test process, on real ports, with their data in memory. */
export class BrokersInProcess {
  readonly brokers: readonly Broker[];
  /** The simulated disk of each broker, on which a test can inject faults. */
  readonly disks: readonly SimulatedDisk[];

  private constructor(brokers: readonly Broker[], disks: BrokersInProcess['disks']) {
    this.brokers = brokers;
    this.disks = disks;
  }

  /** Starts all brokers of a cluster, and waits until they are ready. */
  static async start(
    count: number,
    properties: Readonly<Record<string, string>> = {},
    bucket?: BucketOptions,
    controls?: ClusterControls,
  ): Promise<BrokersInProcess> {
    const cluster = await BrokersInProcess.startFirstBrokers(count, count, properties, bucket, controls);
    for (const broker of cluster.brokers) if (!(await broker.whenReady(30_000))) throw new Error(broker.status.readiness().why);
    return cluster;
  }

  /** Starts only the first `some` brokers of a cluster with `count` brokers. Does not wait until they are ready. */
  static async startFirstBrokers(
    some: number,
    count: number,
    properties: Readonly<Record<string, string>> = {},
    bucket?: BucketOptions,
    controls?: ClusterControls,
  ): Promise<BrokersInProcess> {
    const ports = await freePorts(count);
    const disks = ports.map(() => new SimulatedDisk({ personality: 'linux', crashable: false, nowMs: Date.now }));
    const brokers = await Promise.all(
      ports.slice(0, some).map((port, index) => {
        const platform = { ...nodePlatform(), disk: disks[index]! };
        const peers = ports.filter((other) => other !== port).map((other) => ({ host: 'localhost', port: other }));
        return Broker.start({
          platform,
          bucket,
          config: { nodeId: index + 1, port, peers, directory: '/memory', properties: new Map(Object.entries(properties)) },
          http: (backend) => createHttpListener({ backend, clock: platform.clock, log: platform.log, controls }),
        });
      }),
    );
    return new BrokersInProcess(brokers, disks);
  }

  get bootstrap(): string {
    return this.brokers.map(({ port }) => `localhost:${port}`).join(',');
  }

  /** Index of the broker that is the active controller. */
  get controller(): number {
    return this.brokers[0]!.raft.leader.leaderId - 1;
  }

  url(index: number, path: string): string {
    return `http://localhost:${this.brokers[index]!.port}${path}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop()));
  }
}

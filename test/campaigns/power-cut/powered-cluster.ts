import { appendFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { brokerSettings as compactionSettings } from '../../support/load/key-writer.ts';
import { mountSmallDisk, type SmallDisk } from '../../support/small-disk.ts';
import { until } from '../../support/until.ts';

/** Only detects hangs, because the machine may be busy. */
export const timeoutMs = 180_000;
const mebibyte = 1024 * 1024;
/** Small files, so that cuts also hit segment rolls, switches of the journal file and metadata snapshots. */
const settings = {
  'log.segment.bytes': 2 * mebibyte,
  'log.journal.file.bytes': 8 * mebibyte,
  'metadata.log.max.record.bytes.between.snapshots': 4096,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 3,
};

/** Broker processes, each with its own file system. An exit of this process kills the brokers and removes the file systems. */
export class PoweredCluster {
  readonly brokers: BrokerProcesses;
  /** Errors that brokers have logged while they had power, and unexpected exits. */
  readonly problems: string[] = [];
  readonly #disks: SmallDisk[] = [];
  readonly #removeAtExit = () => this.remove({ keep: false });

  private constructor(brokers: BrokerProcesses) {
    this.brokers = brokers;
    process.on('exit', this.#removeAtExit);
  }

  /** Mounts disks that are large enough for this number of cuts. Starts no broker. */
  static async create(size: number, cuts: number): Promise<PoweredCluster> {
    const args = [...compactionSettings, ...Object.entries(settings).map(([name, value]) => `--config=${name}=${value}`)];
    const cluster = new PoweredCluster(await BrokerProcesses.prepare(size, { args }));
    for (const id of cluster.brokers.ids) {
      const disk = mountSmallDisk(cluster.brokers.dataDirectoryOf(id), (2048 + 100 * cuts) * mebibyte);
      if (disk === undefined)
        throw new Error('Cannot mount an ext4 image. This campaign needs mkfs.ext4 and a free loop device per broker.');
      cluster.#disks.push(disk);
    }
    return cluster;
  }

  get directory(): string {
    return this.brokers.directory;
  }

  start(): void {
    for (const id of this.brokers.ids) this.brokers.startBroker(id);
  }

  /** Starts the brokers, and waits until one of them has locked its data directory. Recovery comes next. */
  async startUntilRecovery(): Promise<void> {
    const startTime = Date.now();
    this.start();
    const isLocked = (id: number) =>
      (statSync(join(this.brokers.dataDirectoryOf(id), '.lock-holder'), { throwIfNoEntry: false })?.mtimeMs ?? 0) >= startTime;
    await until(() => this.brokers.ids.some(isLocked), { forMs: timeoutMs, details: () => 'no broker has locked its data directory' });
  }

  /** Shuts down all file systems while the brokers run. Then kills the brokers, and mounts the file systems again. */
  async cutPower(): Promise<void> {
    const { brokers } = this;
    for (const disk of this.#disks) disk.cutPower();
    // The event loop has not run since the cut, so neither the output nor the exits can be its result.
    const killed = brokers.ids.map((id) => {
      if (!brokers.isRunning(id)) this.problems.push(`broker ${id} exited unexpectedly`);
      return brokers.kill(id);
    });
    this.#saveOutput('power cut');
    await Promise.all(killed);
    for (const disk of this.#disks) disk.restorePower();
  }

  /** Kills the brokers and unmounts their disks. With `keep`, the images and the output of the brokers stay in {@link directory}. */
  remove({ keep }: { keep: boolean }): void {
    process.off('exit', this.#removeAtExit);
    const { brokers } = this;
    for (const id of brokers.ids) void brokers.kill(id);
    for (const disk of this.#disks) disk.remove({ keep });
    if (keep) this.#saveOutput('end of the campaign');
    else rmSync(this.directory, { recursive: true, force: true });
  }

  /** The errors that the brokers have logged since their last start. */
  loggedErrors(): string[] {
    const lines = this.brokers.ids.flatMap((id) => this.#outputOf(id).split('\n'));
    return lines.filter((line) => line.includes('"level":"error"'));
  }

  #saveOutput(event: string): void {
    this.problems.push(...this.loggedErrors());
    for (const id of this.brokers.ids) appendFileSync(this.brokers.outputFileOf(id), `${this.#outputOf(id)}\n--- ${event}\n`);
  }

  #outputOf(id: number): string {
    return this.brokers.stdout(id) + this.brokers.stderr(id);
  }
}

import type { Clock } from '../clock.ts';
import type { Disk } from '../disk.ts';
import type { Logger } from '../log.ts';
import type { Platform } from '../platform.ts';
import type { Random } from '../random.ts';
import { ProcessClock } from './process-clock.ts';
import { ProcessDisk } from './process-disk.ts';
import { type ConnectionPredicate, ProcessNetwork, type ProcessNetworkOptions } from './process-network.ts';

export interface EmbeddedProcessOptions extends ProcessNetworkOptions {
  /** Clock that all embedded processes share. It continues when one process is stopped or killed. */
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly log: Logger;
}

/**
 * Simulates an operating system process for one broker, so that several brokers can run in the same Node process. Tests can stop or kill
 * each broker separately, or cut its network connections.
 */
export class EmbeddedProcess {
  readonly platform: Platform;
  readonly #shared: Clock;
  readonly #clock: ProcessClock;
  readonly #disk: ProcessDisk;
  readonly #network: ProcessNetwork;
  #killed: Promise<void> | undefined;

  constructor({ clock, random, disk, network, log, port, route, connectionLimit }: EmbeddedProcessOptions) {
    this.#shared = clock;
    this.#clock = new ProcessClock(clock);
    this.#disk = new ProcessDisk(disk);
    this.#network = new ProcessNetwork({ network, clock, port, connectionLimit, ...(route === undefined ? {} : { route }) });
    this.platform = { clock: this.#clock, random, disk: this.#disk, network: this.#network, log };
  }

  get isKilled(): boolean {
    return this.#killed !== undefined;
  }

  /** Stops all timers, like SIGSTOP. The caller must also cut the connections with {@link cutConnections}. */
  stop(): void {
    this.#clock.stop();
  }

  /** Resumes a stopped process, like SIGCONT. */
  resume(): void {
    this.#clock.resume();
  }

  cutConnections(cut: ConnectionPredicate | undefined): void {
    this.#network.cutConnections(cut);
  }

  setReceiveDelay(delayMs: number): void {
    this.#network.delayMs = delayMs;
  }

  /** See {@link ProcessNetwork.waitUntilReachable}. */
  waitUntilReachable(): Promise<void> {
    return this.#network.waitUntilReachable();
  }

  /** Kills the process, like SIGKILL. When the promise resolves, its port, files and locks are released. */
  kill(): Promise<void> {
    this.#killed ??= this.#kill();
    return this.#killed;
  }

  async #kill(): Promise<void> {
    this.#clock.kill();
    this.#disk.kill();
    await this.#network.kill();
    // Killing a broker does not interrupt code that is already executing: it runs until its next await.
    await new Promise<void>((resolve) => this.#shared.after(0, resolve));
    await this.#disk.cleanUp();
  }
}

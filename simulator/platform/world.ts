import { type Logger, silentLogger } from '#platform/log.ts';
import type { Platform } from '#platform/platform.ts';
import { SeededRandom } from '#platform/seeded-random.ts';
import { EventScheduler, type RunOptions, type RunOutcome } from './event-scheduler.ts';
import type { SimulatedEvent } from './events.ts';
import { SimulatedNetwork } from './network.ts';
import { type NodeContext, SimulatedNode } from './node.ts';

export interface SimulatedWorldOptions {
  /** Seed for all random decisions. Runs with the same seed are identical. */
  seed: number | string;
  /** Wall-clock time of all hosts at the start. Default: 1 January 2026 */
  wallStartMs?: number;
  /** File system rules (personality), size and delays of the disks of all hosts. */
  disk?: NodeContext['disk'];
  /** Creates the logger of a host. Default: no logging */
  log?: (nodeName: string) => Logger;
}

/** A deterministic simulation of several hosts and the network between them. Runs with the same seed are identical. */
export class SimulatedWorld {
  readonly random: SeededRandom;
  readonly network: SimulatedNetwork;
  readonly #scheduler = new EventScheduler();
  readonly #nodes = new Map<string, SimulatedNode>();
  readonly #context: NodeContext;

  constructor(options: SimulatedWorldOptions) {
    this.random = new SeededRandom(options.seed);
    this.network = new SimulatedNetwork(this.#scheduler, this.random.fork('network'));
    let owners = 0;
    this.#context = {
      scheduler: this.#scheduler,
      network: this.network,
      random: this.random,
      wallStartMs: options.wallStartMs ?? Date.UTC(2026, 0, 1),
      disk: options.disk ?? {},
      log: options.log ?? (() => silentLogger),
      nextOwnerId: () => ++owners,
    };
  }

  /** Simulation time in milliseconds. */
  get nowMs(): number {
    return this.#scheduler.nowUs / 1000;
  }

  /** Number of events that have run. */
  get eventCount(): number {
    return this.#scheduler.eventCount;
  }

  /** Hash of all events that have run. Two runs with the same hash were identical. */
  get digest(): number {
    return this.#scheduler.digest;
  }

  /** Called before each event, for example to print a trace. */
  set onEvent(observer: ((event: Readonly<SimulatedEvent>) => void) | undefined) {
    this.#scheduler.onEvent = observer;
  }

  /** Returns the host with this name, and creates it if necessary. */
  node(name: string): SimulatedNode {
    let node = this.#nodes.get(name);
    if (!node) {
      node = new SimulatedNode(name, this.#context);
      this.#nodes.set(name, node);
    }
    return node;
  }

  /** All hosts in the order in which they were created. */
  get nodes(): SimulatedNode[] {
    return [...this.#nodes.values()];
  }

  /** Schedules an action of the test, such as a fault. */
  after(delayMs: number, callback: () => void): void {
    this.#scheduler.schedule(delayMs * 1000, 'script', undefined, callback);
  }

  /** Runs the simulation until `forMs` has passed, `until` returns true or no events are left. */
  run(options?: RunOptions): Promise<RunOutcome> {
    return this.#scheduler.run(options);
  }

  /**
   * Runs the simulation until `promise` settles, and returns its result.
   * @throws Error if the promise does not settle within `withinMs` of simulated time
   */
  async finish<T>(promise: Promise<T>, withinMs = 60_000): Promise<T> {
    let settled = false;
    const settle = (): void => {
      settled = true;
    };
    promise.then(settle, settle);
    await this.run({ forMs: withinMs, until: () => settled });
    if (!settled) throw new Error(`the promise did not settle within ${withinMs} ms of simulated time`);
    return promise;
  }
}

/** Returns the platform of the process on a simulated host. Starts a process if none is running. */
export function simulatedPlatform(world: SimulatedWorld, nodeName: string): Platform {
  return world.node(nodeName).platform;
}

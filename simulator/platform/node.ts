import assert from 'node:assert/strict';
import type { Logger } from '#platform/log.ts';
import type { Platform } from '#platform/platform.ts';
import type { SeededRandom } from '#platform/seeded-random.ts';
import { HostClock, SimulatedClock } from './clock.ts';
import type { ConnectionOwner, SimulatedConnection } from './connection.ts';
import { SimulatedDisk } from './disk.ts';
import type { CrashMode } from './disk-image.ts';
import type { DiskPersonalityName } from './disk-personality.ts';
import type { EventScheduler } from './event-scheduler.ts';
import type { EventOwner, SimulatedEvent } from './events.ts';
import type { SimulatedNetwork } from './network.ts';
import type { SimulatedDiskOptions } from './shared-disk-state.ts';

/** Dependencies that all nodes of a simulation share. */
export interface NodeContext {
  readonly scheduler: EventScheduler;
  readonly network: SimulatedNetwork;
  readonly random: SeededRandom;
  readonly wallStartMs: number;
  readonly disk: Pick<SimulatedDiskOptions, 'personality' | 'syncDelay' | 'readDelay' | 'capacityBytes'>;
  log(nodeName: string): Logger;
  nextOwnerId(): number;
}

/** An operating system process on a simulated host. */
class SimulatedProcess implements ConnectionOwner {
  readonly connections = new Set<SimulatedConnection>();
  readonly owner: EventOwner;
  readonly kernel: EventOwner;
  readonly platform: Platform;
  alive = true;

  constructor(id: number, isPaused: () => boolean, defer: (event: SimulatedEvent) => void, platform: (self: SimulatedProcess) => Platform) {
    const isAlive = (): boolean => this.alive;
    this.owner = {
      id,
      defer,
      get alive() {
        return isAlive();
      },
      get paused() {
        return isPaused();
      },
    };
    // The kernel still processes events after the process was killed, even if the process was paused.
    this.kernel = {
      id,
      defer,
      alive: true,
      get paused() {
        return isAlive() && isPaused();
      },
    };
    this.platform = platform(this);
  }
}

/** A simulated host with its own disk and clock. It runs at most one process at a time. */
export class SimulatedNode {
  readonly name: string;
  readonly #context: NodeContext;
  readonly #random: SeededRandom;
  readonly #time: HostClock;
  #disk: SimulatedDisk;
  #process: SimulatedProcess | undefined;
  /** The process that ran before a power failure. The network still knows its connections, and resets them when the host restarts. */
  #previousProcess: SimulatedProcess | undefined;
  #processCount = 0;
  #diskCount = 1;
  #paused = false;
  #deferred: SimulatedEvent[] = [];

  constructor(name: string, context: NodeContext) {
    this.name = name;
    this.#context = context;
    this.#random = context.random.fork(`node ${name}`);
    this.#time = new HostClock(context.scheduler, context.wallStartMs);
    context.network.addHost(name);
    this.#disk = this.#newDisk('disk');
  }

  /** The platform of the running process. Starts a process if none is running. */
  get platform(): Platform {
    this.#process ??= this.#start();
    return this.#process.platform;
  }

  /** True if the host has a process, running or paused. */
  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  get isPaused(): boolean {
    return this.#paused;
  }

  /** The disk, for fault injection and inspection. Each crash or restart replaces this object, so do not keep a reference to it. */
  get disk(): SimulatedDisk {
    return this.#disk;
  }

  /** Id of the process, as in {@link EventOwner}; undefined if no process is running. */
  get processId(): number | undefined {
    return this.#process?.owner.id;
  }

  /**
   * Replaces the disk with an empty disk. The host must have no running process. @param personality file system rules of the new disk.
   * Default: the personality that is configured for the whole simulation
   */
  replaceDisk(personality?: DiskPersonalityName): void {
    assert(this.#process === undefined, `${this.name} still runs a process`);
    this.#disk = this.#newDisk(`disk ${++this.#diskCount}`, personality);
  }

  /** Pauses the process, like SIGSTOP or a long garbage collection. Timers and received data are deferred until {@link resume}. */
  pause(): void {
    this.#paused = true;
  }

  /** Resumes the process. Deferred timers and received data are processed now, in their original order. */
  resume(): void {
    this.#paused = false;
    const deferred = this.#deferred;
    this.#deferred = [];
    for (const event of deferred) this.#context.scheduler.reschedule(event);
  }

  /** Kills the process, like kill -9. Its connections are closed or reset. All written data stays on the disk. */
  kill(): void {
    const process = this.#end();
    if (!process) return;
    this.#disk = this.#disk.restart();
    this.#context.network.closeConnectionsOf(this.name, process);
    this.resume();
  }

  /**
   * Cuts the power of the host. `mode` decides which unsynced data survives. Peers are not notified. Accessing {@link platform} restarts
   * the host.
   */
  cutPower(mode: CrashMode): void {
    const process = this.#end();
    this.#disk = this.#disk.crash(mode);
    if (!process) return;
    this.#previousProcess = process;
    this.#context.network.powerOff(this.name, process);
    this.resume();
  }

  /** Moves the wall clock of the host forward or back. */
  jumpClock(byMs: number): void {
    this.#time.jumpWallClock(byMs);
  }

  /** Sets the clock rate relative to simulation time, to simulate clock drift. */
  setClockRate(rate: number): void {
    this.#time.setRate(rate);
  }

  #start(): SimulatedProcess {
    const { scheduler, network } = this.#context;
    network.powerOn(this.name, this.#previousProcess);
    this.#previousProcess = undefined;
    const random = this.#random.fork(`process ${++this.#processCount}`);
    return new SimulatedProcess(
      this.#context.nextOwnerId(),
      () => this.#paused,
      (event) => this.#deferred.push(event),
      (process) => {
        const clock = new SimulatedClock(scheduler, this.#time, process.owner);
        const log = this.#context.log(this.name);
        return { clock, random, disk: this.#disk, network: network.createNetwork(this.name, process, clock), log };
      },
    );
  }

  #newDisk(name: string, personality?: DiskPersonalityName): SimulatedDisk {
    const { disk, scheduler } = this.#context;
    return new SimulatedDisk({
      ...disk,
      ...(personality && { personality }),
      random: this.#random.fork(name),
      nowMs: () => this.#time.wallMs(),
      schedule: (delayMs, callback) => void scheduler.schedule(delayMs * 1000, 'disk', this.#process?.owner, callback),
    });
  }

  #end(): SimulatedProcess | undefined {
    const process = this.#process;
    if (process) process.alive = false;
    this.#process = undefined;
    return process;
  }
}

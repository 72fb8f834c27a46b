import type { BrokerFaults, ClusterControls } from '#http/cluster-controls.ts';
import { Backoff, type Clock, type Timer } from '#platform';
import type { BrokerCommand, BrokerProcess, StartProcess } from './broker-process.ts';
import type { MessageToBroker, MessageToSupervisor } from './messages.ts';

const restartDelays = { initialMs: 500, maxMs: 15_000 };
/** A broker that crashes after running for at least 60 s is restarted with the minimum delay. */
const stableAfterMs = 60_000;
/** Maximum time for the clean shutdown of a broker. A broker that takes longer is killed. */
const stopTimeoutMs = 10_000;
/** Delay before a broker is paused, so that it can first respond to the request that pauses it. */
const pauseDelayMs = 100;

/** The exit codes of a broker process: after an error, and with an invalid setting. */
const exitCodes = { failed: 1, usage: 2 } as const;

const stillStarting = 'still starting';

/** A broker to be started by `up`. */
export interface PlannedBroker extends BrokerCommand {
  id: number;
  port: number;
  /** The broker's data directory; undefined if all data is in memory. */
  directory: string | undefined;
  /** True if the broker has data from an earlier run, so that it already belongs to a cluster. */
  hasData: boolean;
}

export interface SupervisorEvents {
  /** Receives a message for the user when a broker crashes, is ready again, or does not stop. */
  note(line: string): void;
  /** Called if the broker exits with an error that a restart cannot fix, such as an invalid setting. */
  onPermanentFailure(broker: PlannedBroker): void;
  /** Handles the broker's requests to list and change faults. */
  readonly controls: ClusterControls;
}

/** Runs a broker in a process of its own and restarts it after a crash. */
export class SupervisedBroker {
  readonly plan: PlannedBroker;
  /** True once the broker responds to its peers, even if it is not ready yet. */
  hasStarted = false;
  /** True if the broker has started with the data of a retired broker. Such a broker does not become ready. */
  isRetired = false;
  /** True if the broker has reported an error during its shutdown, for example that some records were not uploaded to the bucket. */
  hasFailedToStop = false;
  readonly #clock: Clock;
  readonly #events: SupervisorEvents;
  readonly #startProcess: StartProcess;
  #process: BrokerProcess | undefined;
  #faults: BrokerFaults = { state: 'running', delayMs: 0, isIsolated: false };
  #restart: Timer | undefined;
  #killTimer: Timer | undefined;
  #startedAt = 0;
  readonly #backoff = new Backoff(restartDelays);
  #problem: string | undefined = stillStarting;
  #hasListened = false;
  #hasBeenReady = false;
  #isClosed = false;
  #stopping: PromiseWithResolvers<void> | undefined;

  constructor(plan: PlannedBroker, startProcess: StartProcess, clock: Clock, events: SupervisorEvents) {
    this.plan = plan;
    this.#startProcess = startProcess;
    this.#clock = clock;
    this.#events = events;
  }

  /** The reason why the broker cannot serve requests yet; undefined when it is ready. */
  get problem(): string | undefined {
    return this.#problem;
  }

  get faults(): BrokerFaults {
    return this.#faults;
  }

  start(): void {
    this.#startedAt = this.#clock.monotonic();
    this.#process = this.#startProcess(this.plan, {
      onMessage: (message) => void this.#handleMessage(message),
      onExit: (code, signal) => {
        this.#process = undefined;
        this.#problem = stillStarting;
        this.#handleExit(code, signal);
      },
    });
  }

  /**
   * Changes the injected faults of the broker, without waiting until they take effect. A broker whose state is set to `stopped` stays down
   * until the state is set to `running` again.
   */
  change(changes: Partial<BrokerFaults>): void {
    if (this.#isClosed) return;
    const { state: previous } = this.#faults;
    this.#faults = { ...this.#faults, ...changes };
    const { state } = this.#faults;
    this.#sendNetworkFaults();
    if (state === previous) return;
    if (state === 'stopped') void this.#stop();
    else if (state === 'paused') this.#clock.after(pauseDelayMs, () => this.#pause());
    else if (previous === 'paused') this.#process?.resume();
    // If the broker is still stopping, it is started when its process has exited.
    else if (this.#stopping === undefined) this.start();
  }

  /** Shuts the broker down cleanly and permanently, or kills it after a timeout. Resolves when its process has exited. */
  close(): Promise<void> {
    // End a pause, also one that has not begun yet. It would hold up the shutdown.
    if (this.#faults.state === 'paused') this.change({ state: 'running' });
    this.#isClosed = true;
    return this.#stop();
  }

  /** Kills the broker immediately and permanently. */
  kill(): void {
    this.#isClosed = true;
    this.#restart?.cancel();
    this.#process?.kill();
  }

  #stop(): Promise<void> {
    this.#restart?.cancel();
    if (this.#process === undefined) return Promise.resolve();
    if (this.#stopping !== undefined) return this.#stopping.promise;
    this.#stopping = Promise.withResolvers();
    this.#killAfter(stopTimeoutMs);
    this.#send({ type: 'stop' });
    // Resume the process first, because a paused process would not read the message.
    this.#process.resume();
    return this.#stopping.promise;
  }

  #killAfter(timeoutMs: number): void {
    this.#killTimer?.cancel();
    this.#killTimer = this.#clock.after(timeoutMs, () => {
      this.#events.note(`Broker ${this.plan.id} did not stop within ${timeoutMs / 1000} s. Killing it.`);
      this.#process?.kill();
    });
  }

  #pause(): void {
    if (this.#faults.state === 'paused') this.#process?.pause();
  }

  async #handleMessage(message: MessageToSupervisor): Promise<void> {
    if (message.type === 'listening') {
      this.#hasListened = true;
      if (this.#hasBeenReady) this.#send({ type: 'restarted' });
      this.#sendNetworkFaults();
      return;
    }
    if (message.type === 'hangup') return this.change({ state: 'stopped' });
    if (message.type === 'stopping') return this.#stopping && this.#killAfter(stopTimeoutMs + message.delayMs);
    if (message.type === 'readiness') {
      this.#problem = message.problem;
      this.isRetired = message.isRetired === true;
      this.hasStarted = true;
      if (message.problem !== undefined) return;
      if (this.#hasBeenReady) this.#events.note(`Broker ${this.plan.id} running on :${this.plan.port}`);
      this.#hasBeenReady = true;
      return;
    }
    const { request, change } = message;
    const { controls } = this.#events;
    if (change !== undefined) await controls.change(...change);
    this.#send({ type: 'faults', request, brokers: [...(await controls.list())] });
  }

  /** Sends the current network faults to the broker. A broker that has just started has none until it gets this message. */
  #sendNetworkFaults(): void {
    const { state, delayMs, isIsolated } = this.#faults;
    this.#send({ type: 'network', delayMs, isIsolated: isIsolated || (state === 'paused' && !this.#process?.pausesNetwork) });
  }

  #send(message: MessageToBroker): void {
    this.#process?.send(message);
  }

  #handleExit(code: number | null, signal: NodeJS.Signals | null): void {
    const stopping = this.#stopping;
    this.#stopping = undefined;
    this.#killTimer?.cancel();
    this.hasFailedToStop = stopping !== undefined && code === exitCodes.failed;
    stopping?.resolve();
    if (this.#isClosed || this.#faults.state === 'stopped') return;
    if (stopping !== undefined) {
      this.start();
      return;
    }
    // Do not restart a broker that has invalid settings, or that failed before it listened on its port. In the second case, another process
    // has probably taken the port.
    if (code === exitCodes.usage || (code === exitCodes.failed && !this.#hasListened)) {
      this.#events.onPermanentFailure(this.plan);
      return;
    }
    this.#faults = { ...this.#faults, state: 'running' };
    if (this.#clock.monotonic() - this.#startedAt > stableAfterMs) this.#backoff.reset();
    const delayMs = this.#backoff.nextDelayMs();
    const reason = signal === null ? `exit code ${code}` : signal;
    this.#events.note(`Broker ${this.plan.id} crashed (${reason}). Restarting it in ${delayMs / 1000} s.`);
    this.#restart = this.#clock.after(delayMs, () => this.start());
  }
}

/** Creates the brokers of `up`. Users can stop, pause, slow down and isolate each broker over HTTP. */
export function superviseBrokers(
  plans: readonly PlannedBroker[],
  startProcess: StartProcess,
  clock: Clock,
  events: Omit<SupervisorEvents, 'controls'>,
): SupervisedBroker[] {
  const controls: ClusterControls = {
    list: async () => new Map(brokers.map(({ plan, faults }) => [plan.id, faults])),
    change: async (id: number, changes: Partial<BrokerFaults>) => brokers.find(({ plan }) => plan.id === id)?.change(changes),
  };
  const brokers = plans.map((plan) => new SupervisedBroker(plan, startProcess, clock, { ...events, controls }));
  return brokers;
}

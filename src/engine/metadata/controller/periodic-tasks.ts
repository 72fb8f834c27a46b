import { backoffMs, backoffs, type Clock, type Logger, type Timer } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { MaybeSteps, Steps } from '#util';
import type { Controller } from './controller.ts';

/** How late the check for expired broker sessions may run. If it runs later, this process was stalled and could not receive heartbeats. */
const stallThresholdMs = 250;

export interface PeriodicTasksOptions {
  /** Id of the broker in this process. */
  readonly nodeId: number;
  readonly controller: Controller;
  readonly clock: Clock;
  readonly log: Logger;
  /** Whether this controller can open a connection to another broker. Default: yes */
  readonly canReach?: ((brokerId: number) => Promise<boolean>) | undefined;
  /** Whether a majority of the voters has fetched from this controller recently. Default: yes */
  readonly hasQuorum?: (() => boolean) | undefined;
  /**
   * Creates records, appends them to the metadata log and applies them.
   * @param dependsOn returns the inputs that are specific to these records. If they change, the records are created again.
   * @throws if the append fails
   */
  readonly change: (createRecords: () => MaybeSteps<MetadataRecord[]>, dependsOn?: () => unknown) => Promise<readonly MetadataRecord[]>;
}

/** Periodic tasks of the active controller: fences brokers whose session has expired, and makes preferred replicas the leaders again. */
export class PeriodicTasks {
  readonly #options: PeriodicTasksOptions;
  #fencing: Timer | undefined;
  #balancing: Timer | undefined;
  #isClosed = false;

  /**
   * Starts the timers. The first check for expired broker sessions runs after a full session timeout, because a new controller restarts the
   * sessions of all brokers.
   */
  constructor(options: PeriodicTasksOptions) {
    this.#options = options;
    this.scheduleFencing(options.clock.monotonic() + options.controller.settings.sessionTimeoutMs);
    this.scheduleBalancing();
  }

  close(): void {
    this.#isClosed = true;
    this.#fencing?.cancel();
    this.#balancing?.cancel();
  }

  /** Creates and appends the records that fence brokers. Returns false if this failed. */
  async fence(createRecords: () => Steps<MetadataRecord[]>, reason: string, dependsOn?: () => unknown): Promise<boolean> {
    const { change, log } = this.#options;
    try {
      const records = await change(createRecords, dependsOn);
      const brokers = records.flatMap(({ name, value }) => (name === 'BrokerRegistrationChangeRecord' ? [value.brokerId] : []));
      if (brokers.length > 0) log.warn({ brokers, reason }, 'fencing brokers');
      return true;
    } catch (error) {
      log.warn({ reason, error: String(error) }, 'could not fence brokers; will retry');
      return false;
    }
  }

  scheduleFencing(at: number): void {
    if (this.#isClosed) return;
    const { clock } = this.#options;
    this.#fencing = clock.after(Math.max(at - clock.monotonic(), 1), () => void this.#fenceExpired(at));
  }

  async #fenceExpired(plannedFor: number): Promise<void> {
    const { nodeId, clock, controller, hasQuorum } = this.#options;
    const now = clock.monotonic();
    controller.sessions.keep(nodeId, now);
    // Silence is no evidence if this controller was stalled or is cut off. Unlike in Kafka, a session ends before such a controller resigns.
    if (now - plannedFor > stallThresholdMs || hasQuorum?.() === false) controller.sessions.restartAllSessions(now);
    // Fence the brokers whose sessions have expired. A broker is not fenced if its heartbeat arrives while the fencing records are being
    // created.
    const done = await this.fence(
      () => controller.fenceExpiredBrokers(now),
      'session timeout',
      () => controller.expiredBrokerIds(now).join(),
    );
    const latest = now + controller.settings.sessionTimeoutMs;
    const next = done ? Math.min(controller.nextSessionExpiry() ?? latest, latest) : now + backoffMs(backoffs.failover);
    this.scheduleFencing(Math.max(next, now + 1));
  }

  scheduleBalancing(): void {
    const { clock, controller } = this.#options;
    const seconds = controller.configs.broker(controller.image, 'leader.imbalance.check.interval.seconds');
    this.#balancing = clock.after(seconds * 1000, () => {
      void this.electPreferredLeaders();
      this.scheduleBalancing();
    });
  }

  /**
   * Elects preferred leaders, but only on brokers to which the controller can connect. ISR membership is not enough: it shows that a
   * replica can connect to its leader, but not that others can connect to the replica.
   */
  async electPreferredLeaders(): Promise<void> {
    const { nodeId, controller, change, log, canReach } = this.#options;
    const wanted = new Set<number>();
    const reached = new Set([nodeId]);
    const mayLead = (id: number) => canReach === undefined || (wanted.add(id) && reached.has(id));
    try {
      const records = [...(await change(() => controller.balanceLeaders(mayLead)))];
      await Promise.all([...wanted].map(async (id) => id !== nodeId && (await canReach!(id)) && reached.add(id)));
      if (reached.size > 1 && !this.#isClosed) records.push(...(await change(() => controller.balanceLeaders(mayLead))));
      if (records.length > 0) log.info({ partitions: records.length }, 'electing preferred leaders');
    } catch (error) {
      log.debug({ error: String(error) }, 'could not elect preferred leaders; will retry at the next check');
    }
  }
}

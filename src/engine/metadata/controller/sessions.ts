import type { BrokerHeartbeatRequest } from '#protocol/apis/broker-heartbeat.ts';

/** The position of a replica's log, as its broker reports it in heartbeats while the partition needs an unclean recovery. */
export type ReportedLog = BrokerHeartbeatRequest['logPositions'][number];

type Heartbeat = Pick<BrokerHeartbeatRequest, 'brokerId' | 'brokerEpoch' | 'currentMetadataOffset'>;

/** State change that a broker has requested with its last heartbeat. */
export interface BrokerIntent {
  /** Set if the broker is about to be unfenced. Topic changes then wait until this broker has applied them. */
  readonly joining?: { readonly cordoned: readonly string[] | null } | undefined;
  /** Whether the broker has requested a controlled shutdown. */
  readonly stopping?: boolean;
  /** Whether the broker has the role controller, so that it may become a voter. */
  readonly mayVote?: boolean;
}

interface Session {
  brokerEpoch: bigint;
  /** Monotonic time when the session expires, unless the broker sends a heartbeat. */
  expiresAt: number;
  metadataOffset: bigint;
  intent: BrokerIntent;
  /** Monotonic time since which all heartbeats have requested a controlled shutdown. */
  stoppingSince: number | undefined;
  /** The log positions that the last heartbeat has reported, by topic id and partition. */
  logs?: ReadonlyMap<string, ReportedLog>;
  /** The leaders that the broker could not reach at its last heartbeat. */
  unreachableLeaders?: readonly number[];
}

/**
 * Broker sessions of the active controller: when each session expires, and which metadata offset the broker has applied. Sessions are kept
 * only in memory, so a new controller starts a new session for every unfenced broker.
 */
export class BrokerSessions {
  readonly #timeoutMs: number;
  readonly #byBroker = new Map<number, Session>();
  #intentChanges = 0;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Starts the session of a broker that has just registered. The broker's metadata offset is unknown until its first heartbeat. */
  startSession(brokerId: number, brokerEpoch: bigint, now: number): void {
    const expiresAt = now + this.#timeoutMs;
    this.#byBroker.set(brokerId, { brokerEpoch, expiresAt, metadataOffset: -1n, intent: {}, stoppingSince: undefined });
  }

  /** A counter that increases whenever a heartbeat has a different {@link BrokerIntent} than the same broker's previous heartbeat. */
  get intentChanges(): number {
    return this.#intentChanges;
  }

  /** Renews a session after a heartbeat. */
  renew({ brokerId, brokerEpoch, currentMetadataOffset: metadataOffset }: Heartbeat, intent: BrokerIntent, now: number): void {
    const previous = this.#byBroker.get(brokerId);
    const stoppingSince = intent.stopping ? (previous?.stoppingSince ?? now) : undefined;
    if (JSON.stringify(previous?.intent) !== JSON.stringify(intent)) this.#intentChanges++;
    this.#byBroker.set(brokerId, { brokerEpoch, expiresAt: now + this.#timeoutMs, metadataOffset, intent, stoppingSince });
  }

  /** Stores the log positions that a heartbeat has reported. Call this after the heartbeat has renewed the session. */
  reportLogs(brokerId: number, logs: readonly ReportedLog[]): void {
    if (logs.length > 0) this.#byBroker.get(brokerId)!.logs = new Map(logs.map((log) => [`${log.topicId}/${log.partition}`, log]));
  }

  /** Stores which leaders a broker cannot reach. Call this after the heartbeat has renewed the session. */
  reportUnreachableLeaders(brokerId: number, leaderIds: readonly number[]): void {
    this.#byBroker.get(brokerId)!.unreachableLeaders = leaderIds;
  }

  /** Ids of the live brokers whose last heartbeat has reported that they cannot reach a leader. */
  followersCutOffFrom(leaderId: number, now: number): number[] {
    const isCutOff = ({ expiresAt, unreachableLeaders }: Session) => expiresAt > now && unreachableLeaders?.includes(leaderId);
    return [...this.#byBroker].filter(([, session]) => isCutOff(session)).map(([brokerId]) => brokerId);
  }

  /** Returns the log position of a partition, as reported in the last heartbeat of the broker's current incarnation. */
  reportedLog(brokerId: number, topicId: string, partition: number): ReportedLog | undefined {
    return this.#byBroker.get(brokerId)?.logs?.get(`${topicId}/${partition}`);
  }

  /**
   * Extends the session of the broker that runs in the same process as this controller. That broker is alive, even if its heartbeats are
   * delayed because the process is overloaded. The session is not extended if the broker has sent no heartbeat since it registered.
   */
  keep(brokerId: number, now: number): void {
    const session = this.#byBroker.get(brokerId);
    if (session !== undefined && session.metadataOffset >= 0n) session.expiresAt = now + this.#timeoutMs;
  }

  end(brokerId: number): void {
    this.#byBroker.delete(brokerId);
  }

  isLive(brokerId: number, brokerEpoch: bigint, now: number): boolean {
    const session = this.#byBroker.get(brokerId);
    return session?.brokerEpoch === brokerEpoch && session.expiresAt > now;
  }

  isAboutToBeUnfenced(brokerId: number, brokerEpoch: bigint, now: number): boolean {
    return this.intentOf(brokerId, brokerEpoch, now).joining !== undefined;
  }

  /** Returns the state change that a live broker has requested; empty if its session has expired. */
  intentOf(brokerId: number, brokerEpoch: bigint, now: number): BrokerIntent {
    return this.isLive(brokerId, brokerEpoch, now) ? this.#byBroker.get(brokerId)!.intent : {};
  }

  /** Monotonic time when the broker requested a controlled shutdown; undefined if it has not. */
  stoppingSince(brokerId: number): number | undefined {
    return this.#byBroker.get(brokerId)?.stoppingSince;
  }

  /** The last metadata offset that this incarnation of the broker has applied; -1 if unknown. */
  metadataOffset(brokerId: number, brokerEpoch: bigint): bigint {
    const session = this.#byBroker.get(brokerId);
    return session?.brokerEpoch === brokerEpoch ? session.metadataOffset : -1n;
  }

  /** Monotonic time when the broker's session expires; undefined if the broker has no session. */
  expiryOf(brokerId: number): number | undefined {
    return this.#byBroker.get(brokerId)?.expiresAt;
  }

  /** Restarts all sessions after this process was stalled, because it could not receive heartbeats during that time. */
  restartAllSessions(now: number): void {
    for (const session of this.#byBroker.values()) session.expiresAt = now + this.#timeoutMs;
  }
}

import type { BrokerChange, MetadataDelta } from '#metadata';
import type { Clock } from '#platform';
import type { ClusterEvent } from '#protocol/extensions/broker-report.ts';
import { pluralize } from '#text';
import { BoundedMap, getOrInsert, shortText } from '#util';

const maxEvents = 1_000;
/** How long events are kept after the last read of the event log. */
const keptMs = 60_000;

export interface EventLogOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  isController(): boolean;
}

/**
 * The latest cluster events that this broker has stored. Each event is stored by only one broker. A new leader or controller stores its own
 * election, and a coordinator stores the events of its groups. The active controller stores all other events. The event log stores nothing
 * unless someone has read it within the last minute.
 */
export class EventLog {
  readonly #options: EventLogOptions;
  #events: ClusterEvent[] = [];
  #readAt = Number.NEGATIVE_INFINITY;
  #lastTimestamp = 0;
  /** Generation and number of members of each group at its last rebalance. */
  readonly #groups = new BoundedMap<string, { readonly generation: number; readonly members: number }>(maxEvents);

  constructor(options: EventLogOptions) {
    this.#options = options;
  }

  /** Returns the events after a timestamp, oldest first. */
  read(after: number): readonly ClusterEvent[] {
    this.#readAt = this.#options.clock.monotonic();
    return this.#events.filter(({ timestamp }) => timestamp > after);
  }

  addMetadataChange({ brokers, topics }: MetadataDelta): void {
    if (!this.#isRead()) return;
    const { nodeId } = this.#options;
    const isController = this.#options.isController();
    if (isController) for (const change of brokers) this.#addBrokerChange(change);
    const moved = new Map<string, { readonly from: number; readonly to: number; readonly partitions: string[] }>();
    for (const { topic, partition, before } of topics.changedPartitions) {
      const [from, to] = [before?.leader, partition.leader];
      const isReportedHere = to === nodeId || (to < 0 && isController);
      if (from === undefined || from === to || !isReportedHere) continue;
      const key = `${from} ${to}`;
      getOrInsert(moved, key, () => ({ from, to, partitions: [] })).partitions.push(`${topic.name}-${partition.partition}`);
    }
    for (const { from, to, partitions } of moved.values())
      this.#add({ type: 'leader', broker: to < 0 ? null : to, text: describeLeaderChange(from, to, partitions) });
  }

  addController(leaderId: number): void {
    const { nodeId } = this.#options;
    if (leaderId === nodeId) this.#add({ type: 'controller', broker: nodeId, text: `Broker ${nodeId} is the new controller.` });
  }

  /**
   * @param generation the generation of the group. It can change while the members stay the same, for example if a topic gets more
   * partitions
   */
  addRebalance(groupId: string, generation: number, members: number): void {
    if (!this.#isRead()) return;
    const group = shortText(groupId);
    const previous = this.#groups.get(group);
    if (previous?.generation === generation) return;
    this.#groups.set(group, { generation, members });
    const count = pluralize(members, 'member');
    const change = previous === undefined || previous.members === members ? '' : `, previously ${previous.members}`;
    this.#add({
      type: 'rebalance',
      broker: this.#options.nodeId,
      group,
      text: `Group ${group} has rebalanced: ${count}${change} (generation ${generation}).`,
    });
  }

  #addBrokerChange({ id, before, after }: BrokerChange): void {
    const add = (text: string) => this.#add({ type: 'broker', broker: id, text });
    if (after === undefined) add(`Broker ${id} was removed from the cluster.`);
    else if (before === undefined) add(`Broker ${id} has joined the cluster.`);
    else if (after.fenced && !before.fenced)
      add(
        `Broker ${id} is fenced: it ${before.inControlledShutdown ? 'has shut down' : 'is down, or does not respond to the controller'}.`,
      );
    else if (!after.fenced && before.fenced) add(`Broker ${id} is up.`);
    else if (after.inControlledShutdown && !before.inControlledShutdown) add(`Broker ${id} is shutting down.`);
  }

  #add(event: Omit<ClusterEvent, 'timestamp'>): void {
    if (!this.#isRead()) return;
    this.#lastTimestamp = Math.max(this.#lastTimestamp + 1, this.#options.clock.now());
    this.#events.push({ timestamp: this.#lastTimestamp, ...event });
    if (this.#events.length > maxEvents) this.#events.shift();
  }

  /** Whether someone has read the events recently. If not, this method deletes the stored events. */
  #isRead(): boolean {
    if (this.#options.clock.monotonic() - this.#readAt < keptMs) return true;
    if (this.#events.length > 0) this.#events = [];
    this.#groups.clear();
    return false;
  }
}

function describeLeaderChange(from: number, to: number, partitions: readonly string[]): string {
  const [first] = partitions;
  const count = partitions.length;
  const before = from < 0 ? 'which had no leader' : `instead of broker ${from}`;
  if (to < 0) return count === 1 ? `Partition ${first} has no leader.` : `${count} partitions have no leader, including ${first}.`;
  return count === 1
    ? `Broker ${to} now leads partition ${first}, ${before}.`
    : `Broker ${to} now leads ${count} partitions, including ${first}, ${before}.`;
}

import type kafkajs from 'kafkajs';
import { until } from '../../../support/until.ts';
import { findCurrentOwners, findUndeliveredValues } from './checks.ts';
import { fetchGroupOffsets } from './group-offsets.ts';
import type { GroupEvent } from './history.ts';
import { MemberProcess } from './member.ts';
import type { MemberProgram } from './programs.ts';

export const partitions = 12;
/** The name of the observer that polls the committed offsets of all groups. */
export const observerName = 'observer';

/**
 * A consumer group whose members use the tested Kafka client, with the topic that the group reads and the events that its members report.
 */
export class ClientGroup {
  readonly client: string;
  readonly topic: string;
  readonly group: string;
  readonly events: GroupEvent[] = [];
  readonly members: MemberProcess[] = [];
  readonly #program: MemberProgram;
  readonly #bootstrap: string;
  #written = 0;

  constructor(program: MemberProgram, target: { bootstrap: string; topic: string; group: string }) {
    this.client = program.client;
    this.topic = target.topic;
    this.group = target.group;
    this.#program = program;
    this.#bootstrap = target.bootstrap;
  }

  get values(): string[] {
    return Array.from({ length: this.#written }, (_, i) => String(i));
  }

  /** Writes more records to each partition. */
  async write(producer: kafkajs.Producer, perPartition: number): Promise<void> {
    const messages = Array.from({ length: perPartition * partitions }, (_, i) => ({
      partition: i % partitions,
      value: String(this.#written + i),
    }));
    await producer.send({ topic: this.topic, messages, acks: -1 });
    this.#written += messages.length;
  }

  /** Starts the first `count` group members, at the same time if the client allows it. The topic must have records. */
  async start(count: number): Promise<void> {
    if (this.#program.startsAlone) {
      this.join(1);
      // The commit follows the member's second heartbeat on the same connection.
      await until(() => this.events.some(({ type }) => type === 'committed'), { forMs: 120_000, details: () => this.#errorOutput() });
    }
    this.join(count - this.members.length);
  }

  /** Starts `count` group members. @param program the program of another client, for a group with different clients */
  join(count: number, program = this.#program): void {
    for (let i = 0; i < count; i++) {
      const name = `member ${this.members.length + 1}`;
      this.members.push(
        new MemberProcess({ program, name, bootstrap: this.#bootstrap, topic: this.topic, group: this.group, events: this.events }),
      );
    }
  }

  async waitUntilAllRead(): Promise<void> {
    await until(() => findUndeliveredValues(this.events, this.values).length === 0, {
      forMs: 120_000,
      details: () =>
        `${this.client}: ${findUndeliveredValues(this.events, this.values).length} of ${this.#written} are missing. ${this.#errorOutput()}`,
    });
  }

  /** Waits until every partition has an owner, and exactly `between` group members own partitions. */
  async waitUntilShared(between: number): Promise<void> {
    const isShared = () => {
      const found = findCurrentOwners(this.events);
      return found.size === partitions && new Set(found.values()).size === between;
    };
    await until(isShared, {
      forMs: 120_000,
      details: () => `${this.client}: ${JSON.stringify([...findCurrentOwners(this.events)])}. ${this.#errorOutput()}`,
    });
  }

  /** Adds the group's committed offsets to its events. */
  async look(admin: kafkajs.Admin): Promise<void> {
    const offsets = await fetchGroupOffsets(admin, this.group, this.topic);
    const at = Date.now();
    for (const { partition, offset } of offsets)
      if (Number(offset) >= 0) this.events.push({ type: 'committed', at, member: observerName, partition, offset: Number(offset) });
  }

  #errorOutput(): string {
    return this.members
      .map(({ name, isRunning, errorOutput }) => `${name}${isRunning ? '' : ', stopped'}: ${errorOutput.slice(-600)}`)
      .join('\n');
  }
}

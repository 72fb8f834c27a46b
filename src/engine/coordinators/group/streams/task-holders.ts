import { eachPartition } from '../modern/assignment.ts';
import { forkOf } from '../modern/modern-group.ts';
import type { StreamsMember } from './member.ts';
import { parseTaskKey, type TaskRole } from './tasks.ts';

interface Holder {
  readonly memberId: string;
  readonly processId: string;
  readonly role: TaskRole;
}

/** Tracks which members hold each task. A member holds a task until it has confirmed the revocation. */
export class TaskHolders {
  readonly #byTask: Map<string, readonly Holder[]>;

  /** @param original an instance to copy. Copying takes constant time, but the original must not change while the copy is in use. */
  constructor(original?: TaskHolders) {
    this.#byTask = forkOf(original === undefined ? undefined : original.#byTask);
  }

  add({ memberId, metadata: { processId }, assigned, pendingRevocation }: StreamsMember): void {
    for (const tasks of [assigned, pendingRevocation]) {
      for (const [key, partition] of eachPartition(tasks)) {
        const { role, subtopologyId } = parseTaskKey(key);
        const name = taskName(subtopologyId, partition);
        this.#byTask.set(name, [...(this.#byTask.get(name) ?? []), { memberId, processId, role }]);
      }
    }
  }

  remove({ memberId, assigned, pendingRevocation }: StreamsMember): void {
    for (const tasks of [assigned, pendingRevocation]) {
      for (const [key, partition] of eachPartition(tasks)) {
        const name = taskName(parseTaskKey(key).subtopologyId, partition);
        const others = this.#byTask.get(name)?.filter((holder) => holder.memberId !== memberId) ?? [];
        if (others.length === 0) this.#byTask.delete(name);
        else this.#byTask.set(name, others);
      }
    }
  }

  /**
   * Whether a member must wait until another member has released a task. A task can be active on only one member (G1). Also, only one
   * thread of a process can hold a task, because the threads share a state directory.
   * @param key role and subtopology of the task
   */
  isTaken(key: string, partition: number, { memberId, metadata: { processId } }: StreamsMember): boolean {
    const { role, subtopologyId } = parseTaskKey(key);
    const holders = this.#byTask.get(taskName(subtopologyId, partition)) ?? [];
    return holders.some(
      (holder) => holder.memberId !== memberId && (holder.processId === processId || (role === 'active' && holder.role === 'active')),
    );
  }
}

function taskName(subtopologyId: string, partition: number): string {
  return `${subtopologyId} ${partition}`;
}

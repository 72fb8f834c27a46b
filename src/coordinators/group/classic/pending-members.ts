import { IdSet } from '#platform';
import type { StateSize } from '../../runtime/index.ts';
import { bytesOfPendingMember } from '../state-bytes.ts';

/** Member ids whose clients have not joined the group yet. Counts their memory. */
export class PendingMembers extends IdSet<string> {
  readonly #size: StateSize;

  constructor(size: StateSize) {
    super();
    this.#size = size;
  }

  override add(memberId: string): void {
    if (!this.has(memberId)) this.#size.add(bytesOfPendingMember(memberId));
    super.add(memberId);
  }

  override delete(memberId: string): boolean {
    const isDeleted = super.delete(memberId);
    if (isDeleted) this.#size.add(-bytesOfPendingMember(memberId));
    return isDeleted;
  }
}

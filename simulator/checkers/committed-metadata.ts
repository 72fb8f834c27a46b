import { createHash } from 'node:crypto';
import type { Broker } from '#broker';
import type { ClusterObserver } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import { backUpMap } from './back-up-map.ts';

interface AppliedBatches {
  /** The offset after the last metadata batch that the broker has applied. */
  nextOffset: bigint;
}

/**
 * Checks that all brokers apply the same metadata batches at the same offsets, in order and without duplicates, even after restarts (R6,
 * R7). This also detects lost batches: if a committed batch is lost, a broker later applies another batch at the same offset.
 */
export class CommittedMetadataChecker implements ClusterObserver {
  readonly #batches = new Map<bigint, { lastOffset: bigint; digest: string; by: string }>();
  #end = 0n;

  /** The offset after the last metadata record that any broker has applied. */
  get committedEndOffset(): bigint {
    return this.#end;
  }

  backUp(): () => void {
    const end = this.#end;
    const restoreBatches = backUpMap(this.#batches);
    return () => {
      this.#end = end;
      restoreBatches();
    };
  }

  brokerOpened(name: string, { raft }: Broker): void {
    const applied: AppliedBatches = { nextOffset: 0n };
    raft.addListener({
      handleCommit: ({ baseOffset, lastOffset, leaderEpoch, records }) => {
        if (baseOffset < applied.nextOffset)
          throw new Violation(
            'R7',
            `${name} applies the metadata batch at offset ${baseOffset}, although it has already applied offset ${applied.nextOffset - 1n}`,
          );
        applied.nextOffset = lastOffset + 1n;
        const hash = createHash('sha256').update(String(leaderEpoch));
        for (const { offset, value } of records) hash.update(`${offset}:${value.length}`).update(value);
        this.#checkBatch(name, baseOffset, lastOffset, hash.digest('base64'));
      },
      handleSnapshot: ({ endOffset }) => {
        if (endOffset > this.#end)
          throw new Violation('R11', `${name} loads a snapshot up to ${endOffset}, beyond the last committed offset (${this.#end})`);
        applied.nextOffset = endOffset;
      },
      handleLeaderChange: () => {},
    });
  }

  #checkBatch(name: string, baseOffset: bigint, lastOffset: bigint, digest: string): void {
    const known = this.#batches.get(baseOffset);
    if (known === undefined) {
      this.#batches.set(baseOffset, { lastOffset, digest, by: name });
      if (lastOffset >= this.#end) this.#end = lastOffset + 1n;
    } else if (known.lastOffset !== lastOffset || known.digest !== digest) {
      throw new Violation('R7', `${name} and ${known.by} have different committed batches at offset ${baseOffset}`);
    }
  }
}

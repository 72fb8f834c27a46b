/** How the operator ends brokers. `one-by-one` stops each cleanly after the one before. */
export type Ending = 'clean-stop' | 'one-by-one' | 'kill';

/**
 * A wrong `--bucket` or key.
 * - `unshared-path`: an empty directory, which does not respond during the start.
 * - `old-copy`: a read-only copy of the bucket, with the same id.
 */
export type Mistake = 'other-path' | 'unshared-path' | 'old-copy' | 'other-key';

/** `denies` makes the store report its newest entries and packs as missing. */
export type StoreCondition = 'full' | 'refused' | 'slow' | 'flaky' | 'damages' | 'denies';

/** Ways in which an owner stays silent until its successor has taken over. A cut separates it only from the bucket. */
export type Absence = 'pause' | 'cut-before-announcement' | 'cut-after-announcement';

/** Faults during which a successor must not take over. `large-writes` fails only the writes of packs. */
export type Outage = 'none' | 'all-requests' | 'writes' | 'large-writes' | 'paused-successor';

/** A step of the operator in the redeploy workload. It starts `afterMs` after the previous one has ended. */
export type RedeployStep = { readonly afterMs: number } & (
  | {
      /** Starts new brokers with `--restore-if-empty`. With `overlapMs`, the old ones run that much longer. */
      readonly kind: 'redeploy';
      readonly ending: Ending;
      readonly overlapMs: number | null;
    }
  | {
      /** A successor waits beside a living owner during an outage. Then the operator stops one of them. */
      readonly kind: 'wait';
      readonly outage: Outage;
      readonly forMs: number;
      /** How far the wall clock of the successor is ahead of the owner's. */
      readonly skewMs: number;
      readonly stops: 'owner' | 'successor';
    }
  | {
      /** A successor takes over from an owner that still has clients. The owner returns `forMs` later. */
      readonly kind: 'displace';
      readonly absence: Absence;
      readonly forMs: number;
      readonly skewMs: number;
      /** Whether the owner restarts during a cut. */
      readonly restarts: boolean;
    }
  /** Restarts the controller, or all brokers. */
  | { readonly kind: 'restart'; readonly ending: Ending; readonly isAll: boolean }
  /** Restarts one broker with a mistake, and corrects it after `forMs`. */
  | { readonly kind: 'mistake'; readonly mistake: Mistake; readonly forMs: number }
  /** Starts the previous brokers again, with their disks. */
  | { readonly kind: 'revive'; readonly forMs: number }
  /** Moves the cluster to another bucket with another key, as `backup copy` does. */
  | { readonly kind: 'change-key' }
  | { readonly kind: 'store'; readonly condition: StoreCondition; readonly forMs: number }
);

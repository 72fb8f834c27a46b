/** What the operator changes on a host while its broker is down. A number from 0 to 1 chooses among the possibilities of that moment. */
export type Change =
  | { readonly kind: 'nothing' | 'first-command-line' | 'current-command-line' | 'new-disk' | 'copy' }
  | { readonly kind: 'restore'; readonly which: number }
  | { readonly kind: 'delete-hints'; readonly share: number }
  /** Flips a bit in a flushed batch, and with `inHeader` another one in its first fields. */
  | { readonly kind: 'damage'; readonly which: number; readonly inHeader: boolean }
  /** `withHints` deletes all hints of the broker too, as an incomplete restore does. */
  | { readonly kind: 'delete-partition' | 'delete-first-segment'; readonly which: number; readonly withHints: boolean };

export interface HostWork {
  readonly host: string;
  readonly change: Change;
  readonly downMs: number;
}

/**
 * How a host is connected to the other brokers. Clients always reach it.
 * - `isolated`: no packet passes.
 * - `mute`: the packets of the host are lost, and it receives those of the others.
 * - `firewalled`: the host can open connections, and the others cannot.
 * - `slow`: each connection delivers {@link slowBytesPerSecond} to the host.
 */
export type LinkState = 'isolated' | 'mute' | 'firewalled' | 'slow';
export const slowBytesPerSecond = 16_000;

/** A step of the careless operator. It starts at `atMs`, or when the previous step has ended. Hosts that are off are left out. */
export type Step = { readonly atMs: number } & (
  | {
      /** Stops the brokers, changes their hosts, and starts each of them again after its `downMs`. */
      readonly kind: 'work';
      readonly how: 'clean-stop' | 'kill';
      readonly hosts: readonly HostWork[];
    }
  /** Copies the disks while the brokers run. */
  | { readonly kind: 'snapshot'; readonly hosts: readonly string[] }
  /** Starts the spare hosts. The old brokers are down for `oldDownMs` and get the new --peers, or they keep running if it is null. */
  | { readonly kind: 'grow'; readonly oldDownMs: number | null }
  /** The other brokers keep the host in their --peers. */
  | { readonly kind: 'retire'; readonly host: string; readonly switchesOff: boolean }
  /** Removes a voter, restarts the controller, and adds the voter again. */
  | { readonly kind: 'remove-voter'; readonly host: string }
  | { readonly kind: 'slow-disk'; readonly host: string; readonly factor: number }
  /** With `waits`, the operator does nothing else until the link is repaired. */
  | { readonly kind: 'link'; readonly host: string; readonly state: LinkState; readonly forMs: number; readonly waits: boolean }
);

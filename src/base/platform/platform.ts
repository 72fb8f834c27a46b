import type { AuditOutput } from './audit-output.ts';
import type { Clock } from './clock.ts';
import type { Disk } from './disk.ts';
import type { Logger } from './log.ts';
import type { Network } from './network.ts';
import type { Random } from './random.ts';

/**
 * The broker's only access to the operating system. In production this is {@link nodePlatform}; in the simulator a seeded, reproducible
 * platform.
 */
export interface Platform {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  /** The disk for files that settings refer to, such as certificates. Set if `disk` is virtual. */
  readonly settingsDisk?: Disk;
  readonly network: Network;
  readonly log: Logger;
  /** Receives the audit log, unless the audit log is written to a file. Default: `log`, for a program that embeds the broker. */
  readonly auditOutput?: AuditOutput;
  /** Memory limit of the container, or memory of the machine, in bytes. Undefined if it is unknown. */
  readonly memoryBytes?: number;
}

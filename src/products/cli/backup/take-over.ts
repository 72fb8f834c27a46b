import { succeedOwner } from '#broker/restore/index.ts';
import { Bucket } from '#bucket';
import { readConfig } from '#metadata';
import { LogLimiter, type Platform } from '#platform';
import { type BucketFlags, type ExpiryFlags, openBucket, readExpiryFlags } from '../common/bucket-flags.ts';
import { printNotice } from '../print.ts';
import { requireSameSecurity, type StartSecurity } from '../same-security.ts';
import { keepProcessAlive } from '../signals.ts';
import { withInterruption } from './interruption.ts';
import { explainRestoreError, progressLineIntervalMs, restoreWithProgress } from './restore-with-progress.ts';
import { type WaitingListeners, WaitingServer } from './waiting-server.ts';

/** The brokers that a command is about to start. */
export interface NewBrokers extends WaitingListeners {
  /** With consecutive ids. */
  readonly brokers: readonly { readonly id: number; readonly port: number; readonly directory: string | undefined }[];
  readonly security: StartSecurity;
}

/**
 * Waits until no other cluster uses the bucket, takes a lease on the bucket, and restores the backup in it, if there is one. Meanwhile, the
 * ports of the brokers answer health checks.
 * @throws CliError if the bucket cannot be read. Starting an empty cluster instead would hide the data loss from the clients
 */
export async function takeOverBucket(flags: BucketFlags & ExpiryFlags, newBrokers: NewBrokers, platform: Platform): Promise<void> {
  const { brokers, properties, security } = newBrokers;
  const targets = brokers.map(({ id, directory }) => ({ id, disk: platform.disk, path: directory! }));
  // Require that the directory of a `file:` URL exists. If it is missing, its disk may not be mounted yet.
  const bucket = new Bucket(await openBucket(flags), platform);
  const { location } = bucket.store;
  const releaseProcess = keepProcessAlive();
  const notes = new LogLimiter(platform.clock, { intervalMs: progressLineIntervalMs });
  let server: WaitingServer | undefined;
  const takeOver = (signal: AbortSignal) =>
    succeedOwner({
      bucket,
      targets,
      signal,
      idleIntervalMs: readConfig('broker', properties, 'bucket.idle.interval.ms'),
      check: ({ head }) => void (head?.isSecure && requireSameSecurity(`The backup in ${location}`, security)),
      onWait(reason) {
        server!.reason = reason;
        if (notes.admit()) printNotice(`Waiting, because ${reason}.`);
      },
      restore: async (options) => {
        server!.reason = 'this broker restores the backup';
        const shape = { count: targets.length, firstId: targets[0]!.id, properties };
        const { point } = await restoreWithProgress({ ...options, ...shape, ...readExpiryFlags(flags), platform, targets });
        if (!point.isFinal)
          printNotice(
            `warning: The previous cluster has not stopped cleanly. Its records after ${new Date(point.timeMs).toISOString()} are not in the backup.`,
          );
      },
    });
  try {
    server = await WaitingServer.open(newBrokers, platform);
    const hasRestored = await withInterruption(bucket, 'The start was interrupted. Run the same command again to continue.', takeOver);
    printNotice(hasRestored ? 'The restore is complete.' : `note: ${location} has no backup yet, so the cluster starts empty.`);
  } catch (error) {
    throw explainRestoreError(error);
  } finally {
    await server?.close();
    bucket.store.close();
    releaseProcess();
  }
}

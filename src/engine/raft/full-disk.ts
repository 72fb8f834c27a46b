import { backoffMs, backoffs, type Clock, DiskError, type Logger, sleep } from '#platform';
import { NoSpaceError } from '#storage';

export function isFullDisk(error: unknown): boolean {
  return error instanceof NoSpaceError || (error instanceof DiskError && error.isDiskFull);
}

/**
 * Retries a write until the disk has free space (S6). If `write` fails, it must leave the files unchanged. Until the write succeeds, this
 * node does not take part in the quorum, and the other voters continue without this node.
 * @param options `shouldRetry` returns false to stop retrying
 */
export async function retryWhileDiskFull(
  write: () => Promise<void>,
  options: { clock: Clock; logger: Logger; shouldRetry: () => boolean },
): Promise<void> {
  for (let isFirst = true; options.shouldRetry(); isFirst = false) {
    try {
      return await write();
    } catch (error) {
      if (!isFullDisk(error)) throw error;
      if (isFirst)
        options.logger.warn(
          { error: (error as Error).message },
          'cannot write the state of the metadata quorum because the disk is full; will retry',
        );
      await sleep(options.clock, backoffMs(backoffs.storage));
    }
  }
}

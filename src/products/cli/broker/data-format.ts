import { type Disk, DiskError } from '#platform';
import { checkDataFormat } from '#storage';
import { CliError } from '../cli-error.ts';
import { withDiskAdvice } from '../disk-advice.ts';
import { exitCodes } from '../exit-codes.ts';

/**
 * Checks the data format of the directories. Call this before a command uses certificates or takes a lease on a bucket. @throws
 * UnknownFormatError, CliError
 */
export function refuseUnknownFormat(disk: Disk, directories: readonly string[]): void {
  for (const directory of new Set(directories)) {
    try {
      checkDataFormat(disk, directory);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      throw new CliError(`--data=${directory}: ${withDiskAdvice(error)}`, exitCodes.usage, { cause: error });
    }
  }
}

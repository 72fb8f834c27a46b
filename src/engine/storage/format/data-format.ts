import { type Disk, DiskError, readTextIfExists } from '#platform';
import { InvalidInputError } from '#util';
import { ownFiles } from './own-files.ts';

/**
 * The data directory format that this version writes. It is also the highest format that this version can read. docs/internals/storage.md
 * says when and how to raise the number.
 */
const dataFormat = 1;

/** Thrown if this version cannot read the format of a data directory. The directory is unchanged. A retry does not help. */
export class UnknownFormatError extends InvalidInputError {
  override readonly name = 'UnknownFormatError';
  readonly code = 'UNKNOWN_FORMAT';
}

/**
 * Checks that this version can read the format of a data directory. A directory without a format file, such as a directory of Apache Kafka,
 * has format 1. @throws UnknownFormatError, DiskError
 */
export function checkFormatNumber(disk: Disk, directory: string): void {
  const path = `${directory}/${ownFiles.format}`;
  const text = readTextIfExists(disk, path)?.trim() ?? '1';
  if (!/^[1-9]\d*$/.test(text))
    throw new UnknownFormatError(
      `${path} contains no format number, so the format of the data is unknown. Nothing was changed. Copy this file from a broker of the same version. If no newer version has used this directory, delete the file.`,
    );
  if (Number(text) > dataFormat)
    throw new UnknownFormatError(
      `${directory} has data format ${text}, but this version reads only format ${dataFormat}. Nothing was changed. Start the newer version that wrote it. To go back, see docs/operating/upgrade.md.`,
    );
}

/**
 * Writes the format file, unless the directory already has this file. The write is atomic, so a power failure leaves either the complete
 * file or no file. The caller must hold the lock of the data directory.
 */
export async function writeFormatNumber(disk: Disk, directory: string): Promise<void> {
  const path = `${directory}/${ownFiles.format}`;
  if (disk.stat(path) !== undefined) return;
  try {
    await disk.replace(path, Buffer.from(`${dataFormat}\n`));
  } catch (error) {
    // Ignore a full disk, so that the broker can start and delete old records. This is safe only for format 1, because a missing file also
    // means format 1.
    if (!(error instanceof DiskError && error.isDiskFull)) throw error;
  }
}

import { type Disk, DiskError, directoryOf } from '#platform';
import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import { ByteSink } from '../records/byte-sink.ts';

/** Receives the bytes of an export. */
export interface Destination {
  write(bytes: Buffer): Promise<void>;
  /** Makes the output durable and visible. */
  complete(): Promise<void>;
  /** Deletes the output if `complete` has not succeeded. */
  close(): void;
}

export function toStandardOutput(): Destination {
  const sink = new ByteSink(process.stdout);
  return {
    write: (bytes) => {
      sink.bytes(bytes);
      return sink.flush();
    },
    complete: () => sink.flush(),
    close: () => {},
  };
}

/** Writes a temporary file, and renames it when it is complete. Methods throw DiskError. @throws CliError if the file exists */
export function toFile(disk: Disk, path: string, { mayOverwrite }: { readonly mayOverwrite: boolean }): Destination {
  const checkPath = () => {
    const kind = disk.stat(path)?.kind;
    if (kind === 'directory' || /^\/dev\/(fd\/)?[^/]+$/.test(path))
      throw new CliError(`${path} is not a regular file. Name a file, or none for stdout.`, exitCodes.usage);
    if (kind !== undefined && !mayOverwrite) throw new CliError(`${path} already exists. Choose another name, or add --overwrite.`);
  };
  checkPath();
  const temporary = `${path}.${process.pid}.tmp`;
  const file = disk.open(temporary, 'create');
  let isOpen = true;
  const closeFile = () => {
    if (isOpen) file.close();
    isOpen = false;
  };
  const close = () => {
    process.off('exit', close);
    closeFile();
    disk.remove(temporary);
  };
  // Also delete the temporary file when the process exits, because a second Ctrl-C exits immediately.
  process.on('exit', close);
  return {
    write: (bytes) => file.writeInBackground([bytes], file.size),
    complete: async () => {
      await file.sync();
      closeFile();
      checkPath();
      disk.rename(temporary, path);
      await disk.syncDirectory(directoryOf(path));
    },
    close,
  };
}

export function explainDiskError(error: unknown, path: string | undefined): unknown {
  return error instanceof DiskError ? new CliError(`Cannot write ${path}: ${error.message}.`, undefined, { cause: error }) : error;
}

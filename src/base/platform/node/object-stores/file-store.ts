import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ignoreError } from '../../background.ts';
import { backoffs, retry } from '../../backoff.ts';
import type { Clock } from '../../clock.ts';
import { type ByteRange, type ObjectStore, ObjectStoreError, type StoredObject } from '../../object-store.ts';
import { threadPool } from '../../thread-pool.ts';
import { cannotSyncDirectories, syncedDirectoryFlags } from '../disk.ts';
import { errorCode } from '../disk-error.ts';
import type { ObjectStoreOptions } from './options.ts';
import { Requests } from './requests.ts';

/** Base timeout of a request. Each KiB that the request transfers adds 1 ms. */
const timeoutMs = 30_000;
const namesPerPage = 100;
/** A temporary file that is older than this is assumed to be left over from a crashed writer. */
const abandonedAfterMs = 3_600_000;
/** Only the owner may read objects, because a backup contains password hashes and secret settings. */
const fileMode = 0o600;
const directoryMode = 0o700;
const markerName = '.kafka-lite-bucket';
const temporaryFolder = '.incomplete';
/** The errors of link() on a file system without hard links, such as exFAT. Windows reports EISDIR. */
const lacksHardLinks = ['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EINVAL', 'EISDIR'];

/**
 * An object store in a directory, usually on a second disk or a NAS. Each request makes one asynchronous system call at a time. Names that
 * start with a dot are not objects. An object is reported as missing only if the marker file in the root directory exists. Otherwise, an
 * unmounted disk would look like an empty store.
 */
export class FileObjectStore implements ObjectStore {
  readonly location: string;
  readonly #root: string;
  readonly #clock: Clock;
  readonly #mayCreate: boolean;
  readonly #requests = new Requests();
  /**
   * Whether the directory must contain the marker file. If so, a missing marker means that the disk is unmounted. False for a directory
   * that was never used, because a copy downloaded from S3 has no marker.
   */
  #needsMarker: boolean;
  #hasCheckedRoot = false;
  #cleanUpAt = Number.NEGATIVE_INFINITY;

  constructor(root: string, clock: Clock, { create = false, wasUsed = false }: ObjectStoreOptions) {
    this.location = pathToFileURL(root).href;
    this.#root = root;
    this.#clock = clock;
    this.#mayCreate = create;
    this.#needsMarker = wasUsed;
  }

  put(name: string, parts: readonly Uint8Array[], { ifAbsent = false } = {}): Promise<void> {
    const path = join(this.#root, name);
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    return this.#request('write', name, bytes, async (signal) => {
      await this.#deleteAbandonedFiles();
      const temporary = join(this.#root, temporaryFolder, temporaryPrefixOf(name) + randomBytes(8).toString('hex'));
      try {
        await this.#createFolderOf(temporary);
        await this.#createFolderOf(path);
        await writeDurably(temporary, parts, bytes);
        signal.throwIfAborted();
        if (!ifAbsent) await this.#whileBusy(() => fs.promises.rename(temporary, path));
        else if (!(await this.#publishIfAbsent(temporary, name))) throw this.#error('exists', name, 'already exists');
        await syncDirectory(dirname(path));
      } finally {
        await fs.promises.unlink(temporary).catch(ignoreError);
      }
    });
  }

  /**
   * Always returns true. Objects are written to disk in the same way as the partition logs. Reading an object back to verify it would only
   * check the page cache.
   */
  async rejectsDamagedUploads(): Promise<boolean> {
    return true;
  }

  get(name: string, range?: ByteRange): Promise<Buffer> {
    return this.#request('read', name, range?.length ?? 0, async () => {
      const file = await this.#ifExists(fs.promises.open(join(this.#root, name), 'r'));
      if (file === undefined) throw this.#error('missing', name, 'does not exist');
      try {
        const { size } = await file.stat();
        const { position, length } = range ?? { position: 0, length: size };
        const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, size - position)));
        for (let filled = 0; filled < bytes.length;) {
          const { bytesRead } = await file.read(bytes, filled, bytes.length - filled, position + filled);
          if (bytesRead === 0) throw this.#error('unavailable', name, 'was truncated during the read');
          filled += bytesRead;
        }
        return bytes;
      } finally {
        await file.close();
      }
    });
  }

  async *list(folder: string, { after = '', limit = Number.POSITIVE_INFINITY } = {}): AsyncIterable<StoredObject> {
    const names = (await this.#request('list', folder, 0, () => this.#findNames(folder))).filter((name) => name > after).sort();
    for (let next = 0, left = limit; next < names.length && left > 0;) {
      const page = names.slice(next, next + Math.min(left, namesPerPage));
      const objects = await this.#request('list', folder, 0, () => this.#measure(page));
      next += page.length;
      left -= objects.length;
      yield* objects;
    }
  }

  delete(name: string): Promise<void> {
    return this.#request('delete', name, 0, () => this.#ifExists(this.#whileBusy(() => fs.promises.unlink(join(this.#root, name)))));
  }

  close(): void {
    this.#requests.close();
  }

  /**
   * Runs a request with a timeout. A system call cannot be cancelled, so a request that has timed out keeps its semaphore permit until the
   * call returns.
   */
  async #request<Result>(action: string, name: string, bytes: number, work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const what = `could not ${action} ${this.location}/${name}`;
    const timeout = { clock: this.#clock, afterMs: timeoutMs + bytes / 1024 };
    const withRoot = async (signal: AbortSignal) => {
      if (!this.#hasCheckedRoot) await this.#checkRoot();
      return work(signal);
    };
    try {
      return await this.#requests.run(what, (signal) => threadPool.run('bucket', () => withRoot(signal), signal), timeout);
    } catch (error) {
      const code = errorCode(error);
      if (code === undefined) throw error;
      const failure = code === 'ENOSPC' || code === 'EDQUOT' ? 'full' : 'unavailable';
      if (!['EACCES', 'EPERM', 'EROFS', 'ENOTDIR'].includes(code))
        throw new ObjectStoreError(failure, `${what}: ${(error as Error).message}`, { cause: error });
      const user = process.getuid === undefined ? '' : `. This process has uid ${process.getuid()}`;
      const fix =
        code === 'ENOTDIR' ? 'Choose a directory' : `Give this user access to the directory, and mount its disk for writing${user}`;
      throw new ObjectStoreError('refused', `${what}: ${(error as Error).message}. ${fix}`, { cause: error });
    }
  }

  /** @throws ObjectStoreError if the directory is not there */
  async #checkRoot(): Promise<void> {
    const marker = join(this.#root, markerName);
    if (await exists(marker)) {
      this.#needsMarker = true;
    } else if (this.#needsMarker) {
      throw new ObjectStoreError(
        'unavailable',
        `${this.location} has vanished. Mount its disk. To start a new backup there instead, create the empty file ${marker}`,
      );
    } else if (this.#mayCreate) {
      await createDirectories(this.#root);
      await fs.promises.writeFile(marker, '', { mode: fileMode });
      await syncDirectory(this.#root);
      this.#needsMarker = true;
    } else if (!(await exists(this.#root))) {
      throw new ObjectStoreError(
        'refused',
        `${this.location} does not exist. Check the path, and mount its disk. For a new backup, create the directory`,
      );
    }
    this.#hasCheckedRoot = true;
  }

  /** @returns the result of `operation`; undefined if the file is missing but the store's root directory exists */
  async #ifExists<Result>(operation: Promise<Result>): Promise<Result | undefined> {
    const result = await operation.catch(ignoreMissing);
    if (result === undefined) await this.#checkRoot();
    return result;
  }

  async #createFolderOf(path: string): Promise<void> {
    if ((await this.#ifExists(fs.promises.stat(dirname(path)))) === undefined) await createDirectories(dirname(path));
  }

  /**
   * Publishes a temporary file as the object, unless the object already exists.
   * @returns false if the object already exists
   */
  async #publishIfAbsent(temporary: string, name: string): Promise<boolean> {
    const path = join(this.#root, name);
    try {
      await this.#whileBusy(() => fs.promises.link(temporary, path), ['EBUSY']);
      return true;
    } catch (error) {
      if (errorCode(error) === 'EEXIST') return false;
      if (!lacksHardLinks.includes(errorCode(error) ?? '')) throw error;
    }
    // Before the rename, delete the temporary files of concurrent writers. Each of those writers has then either renamed its file already
    // or can no longer do so. So no rename overwrites an existing object. Two concurrent writers may both fail. A lock file would avoid
    // that, but would need a timeout for crashed writers.
    const folder = dirname(temporary);
    const prefix = temporaryPrefixOf(name);
    for (const other of await fs.promises.readdir(folder))
      if (other.startsWith(prefix) && other !== basename(temporary))
        await this.#whileBusy(() => fs.promises.unlink(join(folder, other))).catch(ignoreMissing);
    if (await exists(path)) return false;
    await this.#whileBusy(() => fs.promises.rename(temporary, path));
    return true;
  }

  /** Retries an operation while another program has the file open, such as a virus scanner on Windows. */
  #whileBusy(operation: () => Promise<void>, codes = process.platform === 'win32' ? ['EBUSY', 'EPERM'] : ['EBUSY']): Promise<void> {
    const isRetriable = (error: unknown) => codes.includes(errorCode(error) ?? '');
    return retry(this.#clock, { backoff: backoffs.busyFile, timeoutMs: 2000, isRetriable }, operation);
  }

  async #findNames(folder: string): Promise<string[]> {
    const names: string[] = [];
    for (const entry of (await this.#ifExists(fs.promises.readdir(join(this.#root, folder), { withFileTypes: true }))) ?? []) {
      if (entry.name.startsWith('.')) continue;
      if (entry.isDirectory()) for (const name of await this.#findNames(`${folder}${entry.name}/`)) names.push(name);
      else names.push(folder + entry.name);
    }
    return names;
  }

  /** Reads the sizes of objects. Omits objects that were deleted in the meantime. */
  async #measure(names: readonly string[]): Promise<StoredObject[]> {
    const objects: StoredObject[] = [];
    for (const name of names) {
      const found = await this.#ifExists(fs.promises.stat(join(this.#root, name)));
      if (found !== undefined) objects.push({ name, bytes: found.size });
    }
    return objects;
  }

  async #deleteAbandonedFiles(): Promise<void> {
    if (this.#clock.monotonic() < this.#cleanUpAt) return;
    this.#cleanUpAt = this.#clock.monotonic() + abandonedAfterMs;
    const folder = join(this.#root, temporaryFolder);
    for (const name of (await fs.promises.readdir(folder).catch(ignoreError)) ?? []) {
      const found = await fs.promises.stat(join(folder, name)).catch(ignoreError);
      if (found !== undefined && found.mtimeMs < this.#clock.now() - abandonedAfterMs)
        await fs.promises.unlink(join(folder, name)).catch(ignoreError);
    }
  }

  #error(failure: ObjectStoreError['failure'], name: string, problem: string): ObjectStoreError {
    return new ObjectStoreError(failure, `${this.location}/${name} ${problem}`);
  }
}

/** Returns the name prefix that all temporary files of an object share. */
function temporaryPrefixOf(name: string): string {
  return `${createHash('sha256').update(name).digest('hex').slice(0, 32)}-`;
}

async function writeDurably(path: string, parts: readonly Uint8Array[], bytes: number): Promise<void> {
  const file = await fs.promises.open(path, 'wx', fileMode);
  try {
    const { bytesWritten } = await file.writev(parts);
    // If the disk is full, a write is cut short without an error. Write the rest, because only that next write reports the error.
    if (bytesWritten < bytes) await file.writeFile(Buffer.concat(parts).subarray(bytesWritten));
    await file.sync();
  } finally {
    await file.close();
  }
}

async function syncDirectory(path: string): Promise<void> {
  try {
    const directory = await fs.promises.open(path, syncedDirectoryFlags);
    await directory.sync().finally(() => directory.close());
  } catch (error) {
    if (!cannotSyncDirectories(error)) throw error;
  }
}

/** Creates a directory and its parents durably. */
async function createDirectories(path: string): Promise<void> {
  if (await exists(path)) return;
  const parent = dirname(path);
  if (parent !== path) await createDirectories(parent);
  await fs.promises.mkdir(path, { mode: directoryMode }).catch((error: unknown) => {
    if (errorCode(error) !== 'EEXIST') throw error;
  });
  await syncDirectory(parent);
}

async function exists(path: string): Promise<boolean> {
  return (await fs.promises.stat(path).catch(ignoreMissing)) !== undefined;
}

function ignoreMissing(error: unknown): undefined {
  if (errorCode(error) !== 'ENOENT') throw error;
}

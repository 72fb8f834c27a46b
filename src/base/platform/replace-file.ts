import type { Disk } from './disk.ts';
import { directoryOf } from './paths.ts';

/**
 * Implements {@link Disk.replace} with the other disk operations. Replacements of the same path run one after another, because they all
 * write to `path.tmp`. Therefore, each disk must have exactly one FileReplacer.
 */
export class FileReplacer {
  readonly #disk: Disk;
  readonly #last = new Map<string, Promise<void>>();

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  replace(path: string, bytes: Uint8Array, mode: 'create' | 'create-private' = 'create'): Promise<void> {
    const replaceNow = (): Promise<void> => this.#replaceNow(path, bytes, mode);
    const previous = this.#last.get(path);
    const work = previous ? previous.then(replaceNow, replaceNow) : replaceNow();
    this.#last.set(path, work);
    const cleanUp = (): void => {
      if (this.#last.get(path) === work) this.#last.delete(path);
    };
    work.then(cleanUp, cleanUp);
    return work;
  }

  async #replaceNow(path: string, bytes: Uint8Array, mode: 'create' | 'create-private'): Promise<void> {
    const temporary = `${path}.tmp`;
    try {
      // Delete a temporary file that an earlier crash may have left behind. If that file were reused, it would keep its old permissions.
      if (mode === 'create-private') this.#disk.remove(temporary);
      const file = this.#disk.open(temporary, mode);
      try {
        file.write([bytes], 0);
        await file.sync();
      } finally {
        file.close();
      }
      this.#disk.rename(temporary, path);
    } catch (error) {
      this.#deleteIgnoringErrors(temporary);
      throw error;
    }
    await this.#disk.syncDirectory(directoryOf(path));
  }

  #deleteIgnoringErrors(path: string): void {
    try {
      this.#disk.remove(path);
    } catch {
      // Ignore this error. The caller gets the earlier error, which explains why the file could not be replaced.
    }
  }
}

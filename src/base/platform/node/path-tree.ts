import { directoryOf } from '../paths.ts';

/** The open files by path. Finds the files that a renamed or deleted directory contains, without a search through all open files. */
export class PathTree<OpenFile extends { readonly path: string }> {
  readonly #files = new Map<string, Set<OpenFile>>();
  /** Paths of the open files and of their parent directories, by parent directory. */
  readonly #entries = new Map<string, Set<string>>();

  add(file: OpenFile): void {
    const existing = this.#files.get(file.path);
    if (existing) {
      existing.add(file);
      return;
    }
    this.#files.set(file.path, new Set([file]));
    for (let path = file.path, parent = directoryOf(path); parent !== path; path = parent, parent = directoryOf(path)) {
      const siblings = this.#entries.get(parent);
      if (siblings) {
        siblings.add(path);
        return;
      }
      this.#entries.set(parent, new Set([path]));
    }
  }

  delete(file: OpenFile): void {
    const files = this.#files.get(file.path);
    if (!files?.delete(file) || files.size > 0) return;
    this.#files.delete(file.path);
    for (let path = file.path, parent = directoryOf(path); parent !== path; path = parent, parent = directoryOf(path)) {
      const siblings = this.#entries.get(parent)!;
      siblings.delete(path);
      if (siblings.size > 0) return;
      this.#entries.delete(parent);
    }
  }

  /** Returns the open files with this path, and all open files below it if it is a directory. */
  find(path: string): OpenFile[] {
    const files = this.#files.get(path);
    const entries = this.#entries.get(path);
    if (!entries) return files ? [...files] : [];
    return [...(files ?? []), ...[...entries].flatMap((entry) => this.find(entry))];
  }
}

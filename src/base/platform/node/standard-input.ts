import { fstatSync } from 'node:fs';

/** File type and size of stdin. */
export interface StandardInput {
  /** File size if stdin is a file; undefined for a pipe or terminal. */
  readonly bytes: number | undefined;
  /** True if stdin is a directory. Node reads nothing from a directory and reports no error. */
  readonly isDirectory: boolean;
}

/** Determines whether stdin is a file or a directory, and its size. */
export function describeStandardInput(): StandardInput {
  try {
    const stat = fstatSync(0);
    return { bytes: stat.isFile() ? stat.size : undefined, isDirectory: stat.isDirectory() };
  } catch {
    // stdin is closed.
    return { bytes: undefined, isDirectory: false };
  }
}

import type { Disk } from '#platform';

/** The data directory of one broker, on a real or virtual disk. */
export interface DataDirectory {
  readonly id: number;
  readonly disk: Disk;
  readonly path: string;
}

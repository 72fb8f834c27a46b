import { dataDirectory } from '../data-files.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import { type Acknowledged, recordPattern, topicName } from './writer.ts';

/** Where a disk has a record: in the log of a partition, in a `-stray` directory, only in the journal, or in an old data directory. */
export type Place = 'log' | 'quarantine' | 'journal' | 'moved away';
export type Copy = { readonly host: string; readonly place: Place; readonly path: string };
export type Copies = ReadonlyMap<number, readonly Copy[]>;

export function describeRecord({ id, partition, offset, by }: Acknowledged): string {
  return `record ${id}, which ${by} has acknowledged at offset ${offset} of ${topicName}-${partition}`;
}

function placeOf(path: string): Place {
  if (!path.startsWith(`${dataDirectory}/`)) return 'moved away';
  return path.includes('-stray/') ? 'quarantine' : path.includes('journal') ? 'journal' : 'log';
}

/** Checks that only the operator removes the last copy of an acknowledged record (C3). It reads the disks, and asks no broker. */
export class LastCopyChecker {
  /** The acknowledged records of which the operator has left at least one copy, by id. */
  readonly records = new Map<number, Acknowledged>();
  readonly #cluster: SimulatedCluster;
  /** The records whose last copies the operator has removed, by host. */
  readonly #removed = new Map<string, Set<number>>();

  /** Files that were quarantined while a log kept their records, for example for a repair. */
  readonly spareFiles = new Set<string>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  add(record: Acknowledged): void {
    // The response may have been on its way while the operator changed the disk.
    if (!this.#removed.get(record.by)?.has(record.id)) this.records.set(record.id, record);
  }

  /** Finds all records on all disks. Deleted partitions and segments do not count, because a broker is about to remove them. */
  findCopies(): Copies {
    const copies = new Map<number, Copy[]>();
    for (const host of this.#cluster.names) {
      const { disk } = this.#cluster.world.node(host);
      for (const { path } of disk
        .files()
        .filter(({ path }) => /\.log|journal/.test(path) && !/-delete\/|\.deleted$|__cluster_metadata/.test(path))) {
        const place = placeOf(path);
        for (const [, id] of disk.contentOf(path).toString('latin1').matchAll(recordPattern))
          copies.set(Number(id), [...(copies.get(Number(id)) ?? []), { host, place, path }]);
      }
    }
    return copies;
  }

  check(): Copies {
    const copies = this.findCopies();
    for (const [id, record] of this.records) if (!copies.has(id)) throw new Violation('C3', `no disk has ${describeRecord(record)}`);
    return copies;
  }

  /** Lets the operator change disks. A journal is only the end of a log, so its records count as removed with that log. */
  allow(change: () => void): void {
    const before = this.check();
    change();
    const after = this.findCopies();
    for (const [id, copies] of before) {
      if (copies.some(({ place }) => place === 'log'))
        for (const { place, path } of copies) if (place === 'quarantine') this.spareFiles.add(path);
      const left = after.get(id) ?? [];
      const directory = `${dataDirectory}/${topicName}-${this.records.get(id)?.partition}`;
      const isReplayed = (host: string) =>
        (this.#cluster.isUp(host) || left.length === copies.length) && this.#cluster.world.node(host).disk.stat(directory) !== undefined;
      if (left.some(({ host, place }) => place !== 'journal' || isReplayed(host))) continue;
      this.records.delete(id);
      for (const { host } of copies) this.#removed.set(host, (this.#removed.get(host) ?? new Set()).add(id));
    }
  }
}

import { type Disk, DiskError, type Logger } from '#platform';
import { CorruptLogError, fsync } from '../format/errors.ts';
import { partitionDirectoryName } from '../format/file-names.ts';
import { type Finding, findingRows } from './findings.ts';
import type { LastRun } from './last-run.ts';
import { type ByteRange, journalOwner, type Owner, type Quarantine } from './quarantine.ts';

const comparedAtOnce = 1024 * 1024;

export interface RepairsOptions {
  readonly disk: Disk;
  readonly logger: Logger;
  readonly quarantine: Quarantine;
  readonly lastRun: Pick<LastRun, 'markLost' | 'markOutdated'>;
}

/**
 * Repairs the problems (findings) that log recovery has detected. The table in findings.ts gives the action for each kind of finding. If
 * the broker crashes at any point of a repair, the next start recovers the same log.
 */
export class Repairs {
  readonly #options: RepairsOptions;
  readonly #logged = new Set<Finding['kind']>();

  constructor(options: RepairsOptions) {
    this.#options = options;
  }

  /**
   * Handles the problems (findings) that log recovery has detected. Logs each finding, and applies the action that findings.ts defines for
   * it. Changes to records are durable when the promise resolves.
   * @throws CorruptLogError if the action of any finding is `fail`. No file has changed in that case
   * @throws DiskError ENOSPC if there is no space to quarantine data that may have been acknowledged
   * @throws DiskError, FailedWriteError
   */
  async carryOut(owner: Owner, findings: readonly Finding[]): Promise<void> {
    const { disk, logger, lastRun } = this.#options;
    const failure = findings.find(({ kind }) => findingRows[kind].action === 'fail');
    if (failure) throw this.fail(failure);
    // Before the repair, persist which partitions may have lost records. The repaired files will no longer show the loss.
    for (const { kind, partitions } of findings) {
      if (!findingRows[kind].mayLoseRecords) continue;
      const names = partitions ?? (owner === journalOwner ? undefined : [partitionDirectoryName(owner.topic, owner.partition)]);
      await (names === undefined ? lastRun.markOutdated() : lastRun.markLost(names));
    }
    for (const finding of findings) {
      const { action, means, isNormal } = findingRows[finding.kind];
      // If a finding is normal after a crash, log only its first occurrence at info level, and the rest at debug level.
      // Thousands of partitions can have the same finding, for example after Apache Kafka has used the data directory.
      const level = isNormal ? (this.#logged.has(finding.kind) ? 'debug' : 'info') : 'warn';
      this.#logged.add(finding.kind);
      logger[level]({ finding: finding.kind, file: finding.path }, `${finding.detail}: ${means}`);
      if (action === 'quarantine') await this.#quarantine(owner, finding);
      if (action !== 'keep') await this.#remove(finding);
      if (finding.create) await disk.replace(finding.create.path, finding.create.bytes);
      if (finding.rename) {
        disk.rename(finding.rename.from, finding.rename.to);
        await this.#syncParentOf(finding.rename.to);
      }
    }
  }

  /**
   * Logs a fatal problem that log recovery has detected (action `fail` in findings.ts).
   * @returns the error that takes the affected partition offline
   */
  fail({ kind, path, detail }: Finding): CorruptLogError {
    const message = `${detail}. Recovery has not changed its records: see docs/operating/lost-disks.md.`;
    this.#options.logger.error({ finding: kind, file: path }, message);
    return new CorruptLogError(path, message);
  }

  async #quarantine(owner: Owner, { kind, path, detail, files = [], tail, directory, keptFor }: Finding): Promise<void> {
    const { disk, logger, quarantine } = this.#options;
    const reason = `${detail}: ${findingRows[kind].means}`;
    if (directory !== undefined) {
      const stray = `${parentOf(directory)}/${quarantine.nameFor(owner)}`;
      disk.rename(directory, stray);
      await this.#syncParentOf(stray);
      quarantine.added(stray, reason);
    }
    // Do not quarantine empty files or byte ranges that are all zeros, because they contain no data.
    const content = {
      files: files.filter((file) => disk.stat(file)!.size > 0),
      ranges: tail && !(await isAllZeros(disk, tail)) ? [tail] : [],
      isLoss: findingRows[kind].mayLoseRecords === true,
      ...(keptFor !== undefined && { keptFor }),
    };
    const isEmpty = content.files.length + content.ranges.length === 0;
    // If a log has lost its end (`shortenedLog`), there may be no bytes to quarantine. Create a quarantine directory anyway, with only the
    // reason in it, so that the broker reports the loss.
    if ((isEmpty && kind !== 'shortenedLog') || (await quarantine.add(owner, reason, content)) || isEmpty) return;
    // The disk has no space for the quarantine copy.
    // - The end of a partition's log may hold acknowledged records. Keep those bytes and throw, so that the next start tries again.
    // - Any other bytes are removed without a copy, so that recovery can continue on a full disk.
    if (kind === 'shortenedLog' || kind === 'damagedEnd' || keptFor !== undefined)
      throw new DiskError('ENOSPC', path, `the disk has no space to set aside the end of ${path}`);
    logger.error({ finding: kind, file: path }, 'the disk is full: removing bytes that cannot be used, without setting them aside');
  }

  async #remove({ files = [], tail, directory, rename }: Finding): Promise<void> {
    const { disk } = this.#options;
    if (directory !== undefined) disk.removeDirectory(directory);
    for (const file of files) disk.remove(file);
    // A power failure could bring a removed file back. The file could then conflict with newer records or with a compacted segment.
    // So sync the directory.
    const [segment] = rename ? files : files.filter((file) => /(\.log|journal\.\d)$/.test(file));
    if (segment !== undefined) await this.#syncParentOf(segment);
    if (!tail) return;
    const file = disk.open(tail.path, 'write');
    try {
      file.truncate(tail.from);
      await fsync(tail.path, () => file.sync());
    } finally {
      file.close();
    }
  }

  #syncParentOf(path: string): Promise<void> {
    return fsync(parentOf(path), () => this.#options.disk.syncDirectory(parentOf(path)));
  }
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}

async function isAllZeros(disk: Disk, { path, from, to }: ByteRange): Promise<boolean> {
  const zeros = Buffer.alloc(Math.min(comparedAtOnce, to - from));
  const file = disk.open(path, 'read');
  try {
    for (let at = from; at < to; at += comparedAtOnce) {
      const bytes = await file.read(at, Math.min(comparedAtOnce, to - at));
      if (!bytes.equals(zeros.subarray(0, bytes.length))) return false;
    }
    return true;
  } finally {
    file.close();
  }
}

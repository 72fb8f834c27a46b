import type { Disk } from '#platform';
import { ownFiles } from '#storage/format/own-files.ts';
import { parseFormation } from './formation-file.ts';
import { malformedFileError, readJsonWithChecksum, removeFile, writeJsonWithChecksum } from './small-files.ts';
import type { EpochEnd, FormationState } from './types.ts';

/** Progress of the repair of a corrupt metadata log. Stored on disk, so that the repair continues after a restart. */
export interface RepairState {
  /** This broker's epoch and flushed offset at the time when it found the corruption; see `isRepaired`. */
  readonly repairTarget: EpochEnd;
  /** Whether the broker must still move the corrupt log to the quarantine. */
  readonly settingAside: boolean;
  /**
   * A copy of `formation.json`, which holds the original `--peers` of a new cluster. The file itself is quarantined together with the
   * corrupt log, and is then restored from this copy.
   */
  readonly formation: FormationState | undefined;
}

/**
 * Reads `metadata-repair.json`. Returns undefined if no repair is in progress.
 * @throws Error naming the file if it is corrupt
 */
export function readRepair(disk: Disk, root: string): RepairState | undefined {
  const path = `${root}/${ownFiles.metadataRepair}`;
  const state = readJsonWithChecksum(disk, path);
  if (state === undefined) return undefined;
  const { endOffset, epoch, formation, settingAside } = state;
  if (typeof endOffset !== 'string' || !/^\d+$/.test(endOffset) || !Number.isInteger(epoch) || typeof settingAside !== 'boolean') {
    throw malformedFileError(path, 'a required field is missing or invalid');
  }
  return {
    repairTarget: { epoch: epoch as number, endOffset: BigInt(endOffset) },
    settingAside,
    formation: formation === undefined ? undefined : parseFormation(path, formation as Record<string, unknown>),
  };
}

/**
 * Writes `metadata-repair.json`, or deletes the file if `repair` is undefined. The change is durable when the promise resolves.
 * @throws DiskError
 */
export async function writeRepair(disk: Disk, root: string, repair: RepairState | undefined): Promise<void> {
  if (repair === undefined) {
    await removeFile(disk, root, ownFiles.metadataRepair);
    return;
  }
  const { formation, repairTarget, settingAside } = repair;
  const content = { epoch: repairTarget.epoch, endOffset: String(repairTarget.endOffset), settingAside };
  await writeJsonWithChecksum(disk, `${root}/${ownFiles.metadataRepair}`, formation === undefined ? content : { ...content, formation });
}

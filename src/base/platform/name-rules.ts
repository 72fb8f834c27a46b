import { type Disk, DiskError } from './disk.ts';

/** Names that Windows reserves for devices, with any extension. */
const deviceNamePattern = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i;

/** Describes which file names a directory allows, and whether the names are case-sensitive. */
export interface NameRules {
  /** Whether `orders` and `Orders` are the same file. This is the default on Windows and macOS. */
  readonly ignoresCase: boolean;
  /**
   * Whether a file can have this name. False for a reserved name, such as `con.x` on Windows. `name` must contain only ASCII letters,
   * digits, '.', '_' and '-'.
   */
  canStore(name: string): boolean;
}

/** The rules of a case-sensitive file system without reserved names. */
export const noNameRules: NameRules = { ignoresCase: false, canStore: () => true };

/**
 * Detects the file name rules of a directory by trying out names. The rules cannot be derived from the operating system: for example, a
 * Linux container may mount a macOS directory.
 * @param directory must be locked, because the detection uses the lock files
 */
export function nameRulesOf(disk: Disk, directory: string): NameRules {
  return {
    ignoresCase: ['.LOCK', '.LOCK-HOLDER'].some((name) => disk.stat(`${directory}/${name}`) !== undefined),
    canStore(name) {
      const device = deviceNamePattern.exec(name)?.[1];
      return device === undefined || canCreate(disk, `${directory}/${device}.tmp`);
    },
  };
}

function canCreate(disk: Disk, path: string): boolean {
  try {
    disk.open(path, 'create').close();
    disk.remove(path);
    return true;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // Only these errors mean that the name is invalid. Other errors, such as a full disk, say nothing about the name.
    return !['EINVAL', 'ENOENT', 'EPERM', 'EACCES'].includes(error.code);
  }
}

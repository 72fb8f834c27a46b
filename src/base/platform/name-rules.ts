import { type Disk, DiskError } from './disk.ts';

/** Names that Windows reserves for devices, with any extension. */
const deviceNamePattern = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i;

/** Which file names a directory can store and tell apart. */
export interface NameRules {
  /** Whether `orders` and `Orders` are the same file. This is the default on Windows and macOS. */
  readonly ignoresCase: boolean;
  /** False for a reserved name, such as `con.x` on Windows. Only for names of ASCII letters, digits, '.', '_' and '-'. */
  canStore(name: string): boolean;
}

/** The rules of a disk that stores every name. */
export const noNameRules: NameRules = { ignoresCase: false, canStore: () => true };

/**
 * Finds the name rules of a directory by trying names. The operating system does not determine them: a container on Linux may mount a
 * directory of macOS.
 * @param directory must be locked, because the test uses the files of the lock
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
    // Other errors, such as a full disk, say nothing about the name.
    return !['EINVAL', 'ENOENT', 'EPERM', 'EACCES'].includes(error.code);
  }
}

/** The file system rules that differ between operating systems. A simulated disk follows one such set of rules, its personality. */
export interface DiskPersonality {
  /** Whether `orders` and `Orders` are the same name. A file keeps the spelling with which it was created. */
  readonly ignoresCase: boolean;
  /** Names that no file can have. */
  readonly invalidNames: RegExp | undefined;
  /** Whether open files, and the directories that contain them, can be renamed, replaced and deleted. If not, this fails with EPERM. */
  readonly movesOpenFiles: boolean;
  /** Whether a file that is open read-only can be synced. If not, this fails with EPERM. */
  readonly syncsReadOnlyFiles: boolean;
  /**
   * Probability that a virus scanner has a file open when a process tries to open, rename or delete it. The next few attempts then fail.
   */
  readonly scanProbability: number;
  /** Added to the delay of each sync. */
  readonly extraSyncMs: number;
  /** Whether a write with O_DSYNC is durable. */
  readonly canWriteThrough: boolean;
}

const linux: DiskPersonality = {
  ignoresCase: false,
  invalidNames: undefined,
  movesOpenFiles: true,
  syncsReadOnlyFiles: true,
  scanProbability: 0,
  extraSyncMs: 0,
  canWriteThrough: true,
};

/** The file system rules that a simulated disk can follow, by operating system. */
export const diskPersonalities = {
  linux,
  // These rules are stricter than real Windows, which allows renaming and deleting files that were opened with FILE_SHARE_DELETE. Node uses
  // this flag, but other programs do not.
  windows: {
    ignoresCase: true,
    invalidNames: /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)|[<>:"\\|?*\x00-\x1f]|[. ]$/i,
    movesOpenFiles: false,
    syncsReadOnlyFiles: false,
    scanProbability: 0.05,
    extraSyncMs: 0,
    canWriteThrough: false,
  },
  // Syncs are slow on macOS, because Node syncs with F_FULLFSYNC, which flushes the whole cache of the drive.
  macos: { ...linux, ignoresCase: true, extraSyncMs: 20, canWriteThrough: false },
} as const satisfies Record<string, DiskPersonality>;

export type DiskPersonalityName = keyof typeof diskPersonalities;
export const diskPersonalityNames = Object.keys(diskPersonalities) as DiskPersonalityName[];

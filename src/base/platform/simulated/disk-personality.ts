/** The rules in which the file systems of operating systems differ. */
export interface DiskPersonality {
  /** Whether `orders` and `Orders` are the same name. A file keeps the spelling with which it was created. */
  readonly ignoresCase: boolean;
  /** Names that no file can have. */
  readonly invalidNames: RegExp | undefined;
  /** Whether open files, and the directories that contain them, can be renamed, replaced and deleted. If not, this fails with EPERM. */
  readonly movesOpenFiles: boolean;
  /** Whether a file that is open read-only can be synced. If not, this fails with EPERM. */
  readonly syncsReadOnlyFiles: boolean;
  /** Probability that a virus scanner has a file open when it is opened, renamed or deleted. The next few attempts then fail. */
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

/** The personalities of the simulated disk. */
export const diskPersonalities = {
  linux,
  // Stricter than real Windows is for files that Node opens, because Node uses FILE_SHARE_DELETE. Other programs do not use this flag.
  windows: {
    ignoresCase: true,
    invalidNames: /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)|[<>:"\\|?*\x00-\x1f]|[. ]$/i,
    movesOpenFiles: false,
    syncsReadOnlyFiles: false,
    scanProbability: 0.05,
    extraSyncMs: 0,
    canWriteThrough: false,
  },
  // Node syncs with F_FULLFSYNC, which flushes the whole cache of the drive.
  macos: { ...linux, ignoresCase: true, extraSyncMs: 20, canWriteThrough: false },
} as const satisfies Record<string, DiskPersonality>;

export type DiskPersonalityName = keyof typeof diskPersonalities;
export const diskPersonalityNames = Object.keys(diskPersonalities) as DiskPersonalityName[];

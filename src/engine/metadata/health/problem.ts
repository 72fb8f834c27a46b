/**
 * The kinds of problems that a cluster, a broker or a group can have, and their severity. /readyz, `doctor`, the console and the metrics
 * all report problems only in this form.
 */

/** `fail`: something has stopped working. `warn`: it works, but needs attention. */
export const healthLevels = ['ok', 'warn', 'fail'] as const;
export type HealthLevel = (typeof healthLevels)[number];

interface KindOfProblem {
  readonly level: Exclude<HealthLevel, 'ok'>;
  /**
   * The field of /readyz that also reports the problem. Use `trouble` only for problems that can go away by themselves, because scripts
   * wait until `trouble` is null.
   */
  readonly field?: 'trouble' | 'warnings';
  /** Names the part of the system that has the problem. Does not include the broker or the group. */
  readonly subject: string;
  /**
   * Shown instead of the problem's text to users who may not describe the cluster. Set if the text can contain topic names, group names or
   * paths.
   */
  readonly summary?: string;
}

/** All kinds of problems, the most severe first. Each kind has an alert in deploy/prometheus/alerts.yml. */
const kinds = {
  'no-controller': { level: 'fail', field: 'trouble', subject: 'Controller' },
  'offline-partitions': { level: 'fail', field: 'trouble', subject: 'Partitions', summary: 'partitions have no leader' },
  'below-min-isr': { level: 'fail', field: 'trouble', subject: 'Partitions', summary: 'partitions reject writes' },
  'broker-down': { level: 'fail', field: 'trouble', subject: 'Broker' },
  'disk-unwritable': { level: 'fail', field: 'trouble', subject: 'Disk of broker', summary: 'a disk cannot store new records' },
  'missing-records': { level: 'fail', field: 'trouble', subject: 'Damage on broker', summary: 'a leader lacks committed records' },
  'damaged-records': { level: 'fail', field: 'trouble', subject: 'Damage on broker', summary: 'records are damaged' },
  'offline-replicas': { level: 'fail', field: 'trouble', subject: 'Damage on broker' },
  'backup-stale': { level: 'fail', field: 'trouble', subject: 'Backup', summary: 'the backup has stopped' },
  'bucket-unusable': { level: 'fail', field: 'trouble', subject: 'Bucket of broker', summary: 'a broker cannot use its bucket' },
  'under-replicated': { level: 'warn', field: 'trouble', subject: 'Partitions', summary: 'partitions have out-of-sync replicas' },
  'disk-slow': { level: 'warn', field: 'trouble', subject: 'Disk of broker', summary: 'a disk is slow' },
  'disk-almost-full': { level: 'warn', field: 'trouble', subject: 'Disk of broker', summary: 'a disk is almost full' },
  'clock-jump': { level: 'warn', field: 'trouble', subject: 'Clock of broker' },
  'not-voting': { level: 'warn', field: 'trouble', subject: 'Voter' },
  'possible-loss': { level: 'warn', field: 'warnings', subject: 'Records of broker', summary: 'a replica may have lost records' },
  'size-limit': { level: 'warn', field: 'warnings', subject: 'Size limit of broker' },
  'no-spare-voter': { level: 'warn', field: 'warnings', subject: 'Quorum' },
  'shared-rack': { level: 'warn', field: 'warnings', subject: 'Racks' },
  unbalanced: { level: 'warn', field: 'warnings', subject: 'Balance' },
  'backup-damaged': { level: 'warn', field: 'warnings', subject: 'Backup' },
  'certificate-expires': { level: 'warn', field: 'warnings', subject: 'Certificate of broker' },
  'group-behind': { level: 'warn', subject: 'Group', summary: 'a group is behind' },
  'old-client': { level: 'warn', subject: 'Client of broker', summary: 'a client is too old for Kafka 4' },
  unknown: { level: 'warn', subject: 'Not checked' },
} as const satisfies Record<string, KindOfProblem>;

export type ProblemKind = keyof typeof kinds;
export const problemKinds = Object.keys(kinds) as ProblemKind[];

export interface Problem {
  readonly kind: ProblemKind;
  /** Describes the problem. Starts in lower case, and does not end with a period. */
  readonly text: string;
  /** The consequences and the fix, in complete sentences. Undefined if `text` already contains them. */
  readonly advice?: string | undefined;
  readonly broker?: number | undefined;
  readonly group?: string | undefined;
}

/** Describes a kind of problem. Also accepts unknown kinds, because a later version can report them. */
export function describeKind(kind: ProblemKind): KindOfProblem {
  return Object.hasOwn(kinds, kind) ? kinds[kind] : kinds.unknown;
}

/** The level of the worst problem. */
export function levelOf(problems: readonly Problem[]): HealthLevel {
  return healthLevels.findLast((level) => problems.some(({ kind }) => describeKind(kind).level === level)) ?? 'ok';
}

/**
 * Merges the problems from several sources, and sorts the most severe first. If several sources report the same problem, keeps the
 * description from the first source.
 */
export function mergeProblems(sources: readonly (readonly Problem[])[]): Problem[] {
  const merged: Problem[] = [];
  const keyOf = ({ kind, broker, group }: Problem) => `${kind} ${broker} ${group}`;
  for (const problems of sources) {
    const known = new Set(merged.map(keyOf));
    merged.push(...problems.filter((problem) => !known.has(keyOf(problem))));
  }
  return merged.sort((a, b) => problemKinds.indexOf(a.kind) - problemKinds.indexOf(b.kind));
}

/** The problems as they are shown to a user who may not describe the cluster. */
export function withoutNames(problems: readonly Problem[]): Problem[] {
  const summaryOf = ({ kind }: Problem) => describeKind(kind).summary;
  const hidden = problems.map((each) => (summaryOf(each) ? { kind: each.kind, text: summaryOf(each)!, broker: each.broker } : each));
  return mergeProblems(hidden.map((problem) => [problem]));
}

/** Describes in one line what is wrong now; undefined if nothing is. */
export function describeTrouble(problems: readonly Problem[]): string | undefined {
  return problems.flatMap(({ kind, text }) => (describeKind(kind).field === 'trouble' ? text : [])).join('; ') || undefined;
}

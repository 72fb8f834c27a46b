/**
 * A range of versions from `min` to `max`, both included. The range is empty if `max < min`. A range without an end, such as `'3+'`, has
 * the maximum int16 as `max`.
 */
export interface VersionRange {
  readonly min: number;
  readonly max: number;
}

const maxVersion = 32_767;

/** The range that contains no version. */
const emptyVersionRange: VersionRange = { min: 0, max: -1 };
/** The range that contains all versions. */
export const everyVersion: VersionRange = { min: 0, max: maxVersion };

/** Parses a version range in the syntax of Kafka's message definitions: `'none'`, `'4'`, `'0-12'` or `'3+'`. */
export function parseVersions(text: string): VersionRange {
  if (text === 'none') return emptyVersionRange;
  const match = /^(\d+)(?:(\+)|-(\d+))?$/.exec(text);
  if (!match) throw new TypeError(`'${text}' is not a version range. Use 'none', '4', '0-12' or '3+'`);
  const min = Number(match[1]);
  if (match[2]) return { min, max: maxVersion };
  return { min, max: match[3] === undefined ? min : Number(match[3]) };
}

/** Formats a version range in the syntax that {@link parseVersions} accepts. */
export function formatVersions({ min, max }: VersionRange): string {
  if (max < min) return 'none';
  if (max >= maxVersion) return `${min}+`;
  return min === max ? `${min}` : `${min}-${max}`;
}

export function includesVersion(range: VersionRange, version: number): boolean {
  return version >= range.min && version <= range.max;
}

/** Returns the versions that both ranges contain. */
export function intersectVersions(a: VersionRange, b: VersionRange): VersionRange {
  const min = Math.max(a.min, b.min);
  const max = Math.min(a.max, b.max);
  return max < min ? emptyVersionRange : { min, max };
}

import { formatVersions, parseVersions, type VersionRange } from '#protocol';

/**
 * A message with a flat list of its fields, for comparing Kafka's definition with the schema of this project. Version ranges contain only
 * valid versions.
 */
export interface MessageShape {
  readonly name: string;
  readonly properties: Readonly<Record<string, string>>;
  /** All fields in encoding order. A struct comes before its fields. */
  readonly fields: readonly FieldShape[];
}

export interface FieldShape {
  /** Path of the field in the message, for example `topics.partitions.fetchOffset`. */
  readonly path: string;
  readonly properties: Readonly<Record<string, string>>;
}

/** Returns the versions that are in both ranges. */
export function intersection(a: VersionRange, b: VersionRange): VersionRange {
  return { min: Math.max(a.min, b.min), max: Math.min(a.max, b.max) };
}

export function isEmpty({ min, max }: VersionRange): boolean {
  return max < min;
}

/** Formats a version range, so that equal ranges have equal texts: `4+` becomes `4` if 4 is the highest valid version. */
export function formatRange(range: VersionRange): string {
  return isEmpty(range) ? 'none' : formatVersions(range);
}

export function versionsOf(text: string | undefined, otherwise: string): VersionRange {
  return parseVersions(text ?? otherwise);
}

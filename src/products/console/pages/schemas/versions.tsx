import type { JSX } from 'preact';
import { registry, type SubjectVersion, type VersionName } from '../../registry.ts';

/** The version numbers of a subject, in ascending order. */
export interface Versions {
  /** Includes the soft-deleted versions. */
  readonly all: readonly number[];
  readonly active: readonly number[];
}

/** Properties of a tab of a subject. */
export interface VersionViewProps {
  readonly version: SubjectVersion;
  readonly versions: Versions;
}

export async function loadVersions(subject: string, signal: AbortSignal): Promise<Versions> {
  const load = async (deleted: boolean) => (await registry.listVersions(subject, deleted, signal)).toSorted((a, b) => a - b);
  const [all, active] = await Promise.all([load(true), load(false)]);
  return { all, active };
}

/** Maximum number of referencing schemas that the page looks up. Each lookup needs a request. */
const maxReferrers = 50;

/**
 * Loads the versions that reference the given version. `hidden` counts the referencing schemas that are not listed, for example because the
 * user may not read them.
 */
export async function loadReferrers(version: VersionName, signal: AbortSignal): Promise<{ versions: VersionName[]; hidden: number }> {
  const ids = await registry.listReferrers(version, signal);
  const resolve = (id: number) => registry.listVersionsOfId(id, version.subject, false, signal).catch(() => []);
  const found = (await Promise.all(ids.slice(0, maxReferrers).map(resolve))).filter((versions) => versions.length > 0);
  return { versions: found.flat(), hidden: ids.length - found.length };
}

export interface VersionSelectProps {
  readonly label: string;
  readonly versions: Versions;
  readonly value: number;
  onChange(version: string): void;
}

export function VersionSelect({ label, versions: { all, active }, value, onChange }: VersionSelectProps): JSX.Element {
  const isActive = new Set(active);
  return (
    <select aria-label={label} value={value} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
      {all.toReversed().map((version) => (
        <option key={version} value={version}>
          {version}
          {version === active.at(-1) ? ' (latest)' : isActive.has(version) ? '' : ' (deleted)'}
        </option>
      ))}
    </select>
  );
}

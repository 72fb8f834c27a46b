import type { JSX } from 'preact';
import type { VersionName } from '../../registry.ts';
import { Link, pathOf } from '../../router.tsx';

export function pathOfVersion({ subject, version }: VersionName, view = 'schema'): string {
  return `${pathOf('schemas', subject, view)}?version=${version}`;
}

export function VersionLink({ subject, version }: VersionName): JSX.Element {
  return (
    <Link to={pathOfVersion({ subject, version })}>
      {subject}, version {version}
    </Link>
  );
}

export function VersionLinks({ versions }: { versions: readonly VersionName[] }): JSX.Element {
  return (
    <ul class="version-links">
      {versions.map((each) => (
        <li key={`${each.version} ${each.subject}`}>
          <VersionLink {...each} />
        </li>
      ))}
    </ul>
  );
}

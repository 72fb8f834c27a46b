import type { JSX } from 'preact';
import { Link } from '../router.tsx';

export interface Tab {
  readonly title: string;
  /** Path of the view. */
  readonly to: string;
  readonly isCurrent: boolean;
}

/** Links to the views of one topic or group. */
export function Tabs({ label, tabs }: { label: string; tabs: readonly Tab[] }): JSX.Element {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ title, to, isCurrent }) => (
        <Link key={to} to={to} aria-current={isCurrent ? 'page' : undefined}>
          {title}
        </Link>
      ))}
    </nav>
  );
}

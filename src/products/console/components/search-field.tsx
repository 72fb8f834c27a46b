import type { JSX } from 'preact';
import { Icon } from './icon.tsx';

/** Filters a list while the user types. @param things what the list contains, such as `topics` */
export function SearchField({
  things,
  label = `Search ${things}`,
  value,
  onChange,
}: {
  things: string;
  label?: string;
  value: string;
  onChange: (value: string) => void;
}): JSX.Element {
  return (
    <span class="search-field">
      <Icon name="search" />
      <input
        type="search"
        placeholder={`Search ${things}`}
        aria-label={label}
        value={value}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    </span>
  );
}

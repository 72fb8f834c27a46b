import './long-name.css';
import type { JSX } from 'preact';

/** Maximum length of a name that is shown in one piece. */
const shortLength = 16;
const maxEndLength = 24;

/** A name in one line. If there is not enough room, its middle is hidden, because similar names often differ only at the end. */
export function LongName({ name }: { name: string }): JSX.Element {
  const middle = name.length <= shortLength ? name.length : Math.max(Math.ceil(name.length / 2), name.length - maxEndLength);
  return (
    <span class="long-name" title={name}>
      <span>{name.slice(0, middle)}</span>
      <span>{name.slice(middle)}</span>
    </span>
  );
}

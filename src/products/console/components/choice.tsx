import type { ComponentChildren, JSX } from 'preact';

/** A checkbox with its label. */
export function Choice({
  label,
  isChosen,
  onChange,
}: {
  label: ComponentChildren;
  isChosen: boolean;
  onChange(isChosen: boolean): void;
}): JSX.Element {
  return (
    <label class="choice">
      <input type="checkbox" checked={isChosen} onChange={({ currentTarget }) => onChange(currentTarget.checked)} />
      <span>{label}</span>
    </label>
  );
}

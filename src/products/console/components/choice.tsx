import type { ComponentChildren, JSX } from 'preact';

/** A checkbox with its label. */
export function Choice({
  label,
  isChosen,
  isDisabled = false,
  onChange,
}: {
  label: ComponentChildren;
  isChosen: boolean;
  isDisabled?: boolean;
  onChange(isChosen: boolean): void;
}): JSX.Element {
  return (
    <label class="choice">
      <input type="checkbox" checked={isChosen} disabled={isDisabled} onChange={({ currentTarget }) => onChange(currentTarget.checked)} />
      <span>{label}</span>
    </label>
  );
}

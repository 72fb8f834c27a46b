import type { JSX } from 'preact';

interface SelectProps {
  readonly 'aria-label'?: string;
  readonly value: string;
  /** Label by value. */
  readonly options: Readonly<Record<string, string>>;
  onChange(value: string): void;
}

/** A drop-down list without a visible label. Other attributes go to the element. */
export function Select({ options, onChange, ...attributes }: SelectProps): JSX.Element {
  return (
    <select {...attributes} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
      {Object.entries(options).map(([value, text]) => (
        <option key={value} value={value}>
          {text}
        </option>
      ))}
    </select>
  );
}

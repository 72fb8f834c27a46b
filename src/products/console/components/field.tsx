import type { ComponentChildren, JSX } from 'preact';
import { useId } from 'preact/hooks';
import { Select } from './select.tsx';

interface FieldProps {
  readonly label: string;
  readonly hint?: ComponentChildren;
  readonly error?: string | undefined;
}

/** A form control with its label, hint and error. */
export function Field({
  label,
  hint,
  error,
  children,
}: FieldProps & { children: (attributes: FieldAttributes) => ComponentChildren }): JSX.Element {
  const id = useId();
  const describedBy = [hint !== undefined && `${id}-hint`, error !== undefined && `${id}-error`].filter(Boolean).join(' ');
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({ id, 'aria-describedby': describedBy || undefined, 'aria-invalid': error !== undefined })}
      {hint !== undefined && (
        <span class="hint" id={`${id}-hint`}>
          {hint}
        </span>
      )}
      {error !== undefined && (
        <span class="error" id={`${id}-error`}>
          {error}
        </span>
      )}
    </div>
  );
}

/** Attributes that connect a control with its label. */
export interface FieldAttributes {
  readonly id: string;
  readonly 'aria-describedby': string | undefined;
  readonly 'aria-invalid': boolean;
}

type ControlProps = FieldProps & { value: string; onChange(value: string): void };

/** Attributes of the HTML element. */
type ControlOptions = Partial<
  Readonly<Record<'type' | 'placeholder' | 'min' | 'max' | 'step' | 'rows' | 'autocomplete' | 'pattern' | 'title', string | number>> &
    Readonly<Record<'required' | 'disabled' | 'autofocus', boolean>>
>;

export function TextField({ label, hint, error, value, onChange, ...attributes }: ControlProps & ControlOptions): JSX.Element {
  return (
    <Field label={label} hint={hint} error={error}>
      {(field) => (
        <input {...(attributes as object)} {...field} value={value} onInput={({ currentTarget }) => onChange(currentTarget.value)} />
      )}
    </Field>
  );
}

/** A text field with several lines. */
export function TextArea({ label, hint, error, value, onChange, ...attributes }: ControlProps & ControlOptions): JSX.Element {
  return (
    <Field label={label} hint={hint} error={error}>
      {(field) => (
        <textarea
          {...(attributes as object)}
          {...field}
          spellcheck={false}
          value={value}
          onInput={({ currentTarget }) => onChange(currentTarget.value)}
        />
      )}
    </Field>
  );
}

/** A drop-down list. @param options maps each value to its label */
export function SelectField({
  label,
  hint,
  error,
  value,
  options,
  onChange,
}: ControlProps & { options: Readonly<Record<string, string>> }): JSX.Element {
  return (
    <Field label={label} hint={hint} error={error}>
      {(field) => <Select {...field} value={value} options={options} onChange={onChange} />}
    </Field>
  );
}

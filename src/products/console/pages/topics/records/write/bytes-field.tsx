import type { JSX } from 'preact';
import { formatBytes } from '#text';
import { Field } from '../../../../components/field.tsx';
import { changeFormat, type EditedBytes, type EditFormat } from './edited-bytes.ts';
import { TextEditor } from './text-editor.tsx';

export interface BytesFieldProps {
  readonly label: string;
  readonly value: EditedBytes;
  /** The formats to choose from, with their labels. */
  readonly formats: Readonly<Partial<Record<EditFormat, string>>>;
  readonly rows?: number;
  /** Whether the field has the focus when its dialog opens. */
  readonly autofocus?: boolean;
  /** Shown while the value is null. */
  readonly nullText?: string;
  /** Whether deleting the text makes the value null instead of empty. */
  readonly isNullIfEmpty?: boolean;
  readonly hint?: string | undefined;
  readonly error?: string | undefined;
  onChange(value: EditedBytes): void;
}

/** A field for a key or a value, as text or in another format. */
export function BytesField(props: BytesFieldProps): JSX.Element {
  const { label, value, formats, rows = 1, autofocus = false, nullText, isNullIfEmpty = false, hint, error, onChange } = props;
  const type = (text: string) => {
    const format = value.format === 'null' ? (Object.keys(formats)[0] as EditFormat) : value.format;
    onChange({ format: isNullIfEmpty && text === '' ? 'null' : format, text });
  };
  const readFile = async (file: File | undefined) => {
    if (file !== undefined) onChange({ format: 'file', text: file.name, bytes: new Uint8Array(await file.arrayBuffer()) });
  };
  return (
    <Field label={label} hint={hint} error={error}>
      {(field) => (
        <div class="bytes-field">
          <select
            aria-label={`Format of ${label.toLowerCase()}`}
            value={value.format}
            onChange={({ currentTarget }) => onChange(changeFormat(value, currentTarget.value as EditFormat))}
          >
            {Object.entries(formats).map(([format, title]) => (
              <option key={format} value={format}>
                {title}
              </option>
            ))}
          </select>
          {value.format === 'file' ? (
            <span>
              <input {...field} type="file" onChange={({ currentTarget }) => readFile(currentTarget.files?.[0])} />
              {value.bytes !== undefined && <span class="muted"> {formatBytes(value.bytes.length)}</span>}
            </span>
          ) : (
            <TextEditor
              field={field}
              text={value.text}
              isJson={value.format === 'json'}
              rows={rows}
              autofocus={autofocus}
              placeholder={value.format === 'null' ? nullText : undefined}
              onChange={type}
            />
          )}
        </div>
      )}
    </Field>
  );
}

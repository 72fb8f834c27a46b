import './write.css';
import type { JSX } from 'preact';
import { TextField } from '../../../../components/field.tsx';
import { BytesField } from './bytes-field.tsx';
import type { EditedBytes } from './edited-bytes.ts';
import { type DraftErrors, maxCopies, type RecordDraft } from './record-draft.ts';

const valueFormats = { json: 'JSON', text: 'Text', hex: 'Hex', file: 'File', null: 'Tombstone' };
const keyFormats = { text: 'Text', json: 'JSON', hex: 'Hex', null: 'No key' };
const headerFormats = { text: 'Text', json: 'JSON', hex: 'Hex', null: 'Null' };

export interface RecordFormProps {
  readonly draft: RecordDraft;
  readonly errors: DraftErrors;
  /** The partition to which the record goes if the partition field is empty. */
  readonly kept: number | undefined;
  onChange(draft: RecordDraft): void;
}

/** The fields of one record. */
export function RecordForm({ draft, errors, kept, onChange }: RecordFormProps): JSX.Element {
  const set = (changes: Partial<RecordDraft>) => onChange({ ...draft, ...changes });
  // Show no error for an empty JSON value, because the user has not typed anything yet.
  const valueError = draft.value.text === '' && draft.value.format === 'json' ? undefined : errors['value'];
  return (
    <>
      <BytesField
        label="Value"
        value={draft.value}
        formats={valueFormats}
        rows={8}
        autofocus
        nullText="null: deletes the key in a compacted topic"
        hint={draft.valueSchema && draft.value.format === 'json' ? `The server encodes it with schema ${draft.valueSchema.id}.` : undefined}
        error={valueError}
        onChange={(value) => set({ value })}
      />
      <BytesField
        label="Key"
        value={draft.key}
        formats={keyFormats}
        nullText="No key"
        isNullIfEmpty
        error={errors['key']}
        onChange={(key) => set({ key })}
      />
      <HeaderFields headers={draft.headers} errors={errors} onChange={(headers) => set({ headers })} />
      <div class="field-row">
        <TextField
          label="Partition"
          hint={kept === undefined ? 'Leave empty to let the key determine it' : `Leave empty to keep partition ${kept}`}
          placeholder={String(kept ?? '')}
          type="number"
          min="0"
          value={draft.partition}
          error={errors['partition']}
          onChange={(partition) => set({ partition })}
        />
        <TextField
          label="Timestamp"
          hint="Leave empty for the current time"
          type="datetime-local"
          step="0.001"
          value={draft.timestamp}
          error={errors['timestamp']}
          onChange={(timestamp) => set({ timestamp })}
        />
        <TextField
          label="Copies"
          type="number"
          min="1"
          max={maxCopies}
          value={draft.copies}
          error={errors['copies']}
          onChange={(copies) => set({ copies })}
        />
      </div>
    </>
  );
}

interface HeaderFieldsProps {
  readonly headers: RecordDraft['headers'];
  readonly errors: DraftErrors;
  onChange(headers: RecordDraft['headers']): void;
}

function HeaderFields({ headers, errors, onChange }: HeaderFieldsProps): JSX.Element {
  const replace = (index: number, changes: { name?: string; value?: EditedBytes }) =>
    onChange(headers.map((header, each) => (each === index ? { ...header, ...changes } : header)));
  return (
    <fieldset>
      <legend>Headers</legend>
      {headers.map((header, index) => (
        <div class="header-row" key={index}>
          <TextField label={`Name ${index + 1}`} value={header.name} onChange={(name) => replace(index, { name })} />
          <BytesField
            label={`Value ${index + 1}`}
            value={header.value}
            formats={headerFormats}
            nullText="null"
            error={errors[index]}
            onChange={(value) => replace(index, { value })}
          />
          <button
            type="button"
            class="plain"
            aria-label={`Remove header ${index + 1}`}
            onClick={() => onChange(headers.filter((_, each) => each !== index))}
          >
            Remove
          </button>
        </div>
      ))}
      <button type="button" class="plain" onClick={() => onChange([...headers, { name: '', value: { format: 'text', text: '' } }])}>
        Add header
      </button>
    </fieldset>
  );
}

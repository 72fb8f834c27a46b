import type { JSX } from 'preact';
import { TextField } from '../../../components/field.tsx';
import type { SchemaReference, SchemaType } from '../../../registry.ts';

const exampleNames: Readonly<Record<SchemaType, string>> = { AVRO: 'shop.Address', PROTOBUF: 'shop/address.proto', JSON: 'address.json' };

export interface ReferencesFieldProps {
  readonly type: SchemaType;
  /** Version -1 means the latest version. */
  readonly references: readonly SchemaReference[];
  onChange(references: readonly SchemaReference[]): void;
}

/** The other schemas that a schema uses: one row for each. */
export function ReferencesField({ type, references, onChange }: ReferencesFieldProps): JSX.Element {
  return (
    <div class="references">
      {references.map((reference, index) => {
        const change = (changes: Partial<SchemaReference>) => onChange(references.with(index, { ...reference, ...changes }));
        return (
          <fieldset key={index} class="form-row" aria-label={`Reference ${index + 1}`}>
            <TextField
              label="Name in the schema"
              placeholder={exampleNames[type]}
              value={reference.name}
              onChange={(name) => change({ name })}
            />
            <TextField label="Referenced subject" value={reference.subject} onChange={(subject) => change({ subject })} />
            <TextField
              label="Version"
              type="number"
              min={1}
              placeholder="Latest"
              value={reference.version < 0 ? '' : String(reference.version)}
              onChange={(version) => change({ version: Number(version) || -1 })}
            />
            <button type="button" class="plain" onClick={() => onChange(references.toSpliced(index, 1))}>
              Remove
            </button>
          </fieldset>
        );
      })}
      <button type="button" class="plain" onClick={() => onChange([...references, { name: '', subject: '', version: -1 }])}>
        Add reference
      </button>
    </div>
  );
}

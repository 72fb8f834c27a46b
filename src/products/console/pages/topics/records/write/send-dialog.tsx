import type { ComponentChildren, JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { keptPartition, originOfDeadLetter } from '#text';
import { api, useLoad } from '../../../../api.ts';
import { Dialog } from '../../../../components/dialog.tsx';
import { SelectField } from '../../../../components/field.tsx';
import { notify } from '../../../../components/toasts.tsx';
import { TopicField } from '../../../../components/topic-field.tsx';
import { toBase64 } from '../../../../decode/bytes.ts';
import { formatCountOf } from '../../../../format.ts';
import { usePartsWithSchema } from '../../topic-schemas.tsx';
import type { ShownRecord } from '../shown-record.ts';
import { toBytes } from './edited-bytes.ts';
import { ImportDialog } from './import-dialog.tsx';
import { type DecodedValue, draftOf, findErrors, newDraft, recordsOf } from './record-draft.ts';
import { RecordForm } from './record-form.tsx';
import { RecordWriter } from './record-writer.ts';
import { SchemaRecordDialog } from './schema-record-dialog.tsx';
import { useDestination } from './use-destination.tsx';
import { usePartitionCount } from './use-partition-count.ts';

export interface SendDialogProps {
  readonly topic: string;
  /** A record to edit. Without it, the form is empty. */
  readonly original?: ShownRecord;
  /** Called after records have been written. */
  onSent(): void;
}

const rawInputs = { one: 'One record', several: 'Several records, from a file or as text' };
const schemaInputs = { schema: 'One record, encoded with the schema of the topic', ...rawInputs, one: 'One record, without a schema' };
const dialogs = { schema: SchemaRecordDialog, one: RecordDialog, several: ImportDialog };

/** A dialog that writes new records, or an edited copy of an existing record. */
export default function SendDialog({ topic, original, ...events }: SendDialogProps): JSX.Element | null {
  const [chosen, choose] = useState<keyof typeof dialogs>();
  const parts = usePartsWithSchema(topic);
  if (original !== undefined) return <EditDialog topic={topic} original={original} {...events} />;
  if (parts === undefined) return null;
  const input = chosen ?? (parts.length > 0 ? 'schema' : 'one');
  const Input = dialogs[input];
  return (
    <Input topic={topic} {...events}>
      <SelectField
        label="Input"
        value={input}
        options={parts.length > 0 ? schemaInputs : rawInputs}
        onChange={(value) => choose(value as keyof typeof dialogs)}
      />
    </Input>
  );
}

/** Edits a record. A value with a schema id appears as JSON. */
function EditDialog(props: SendDialogProps & { original: ShownRecord }): JSX.Element | null {
  const { data, isLoading } = useLoad((signal) => readDecodedValue(props.original, signal), []);
  // If decoding has failed, the user can still edit the raw bytes.
  return isLoading ? null : <RecordDialog {...props} decoded={data} />;
}

async function readDecodedValue({ topic, partition, offset, value }: ShownRecord, signal: AbortSignal): Promise<DecodedValue | undefined> {
  if (value?.[0] !== 0) return undefined;
  // Two requests are needed. `readRecordsPage` returns the name of the Protobuf message, and `decodeData` returns the exact JSON text.
  const [{ records }, { results }] = await Promise.all([
    api.readRecordsPage({ topic, partition, offset, limit: 1 }, { signal }),
    api.decodeData({ topic, data: [{ base64: toBase64(value) }] }, { signal }),
  ]);
  const schema = records.find((record) => String(record.offset) === String(offset))?.valueSchema;
  const json = results[0]?.json;
  return schema?.id === undefined || json === undefined ? undefined : { json, schema };
}

/** Writes a record, or copies of it. */
function RecordDialog({
  topic,
  original,
  decoded,
  children,
  onSent,
}: SendDialogProps & { decoded?: DecodedValue | undefined; children?: ComponentChildren }): JSX.Element {
  const [draft, setDraft] = useState(() =>
    original === undefined ? newDraft(topic) : draftOf(original, originOfDeadLetter(original.headers)?.topic ?? topic, decoded),
  );
  const errors = findErrors(draft);
  const partitions = usePartitionCount(draft.topic);
  const kept = original && !errors['key'] ? keptPartition(original, { ...draft, key: toBytes(draft.key) }, partitions) : undefined;
  // After an error, the same writer continues with the records that are still missing.
  const writer = useMemo(() => new RecordWriter(recordsOf(draft, kept)), [draft, kept]);
  const destination = useDestination(draft.topic);
  const submit = async (signal: AbortSignal) => {
    await destination.check();
    await writer.run({ signal });
    const { topic, partition, offset } = writer.last!;
    notify(
      writer.written === 1
        ? `Wrote the record to ${topic}, partition ${partition}, offset ${offset}.`
        : `Wrote ${formatCountOf(writer.written, 'record')} to ${topic}.`,
    );
    onSent();
  };
  return (
    <Dialog
      title={original === undefined ? `Send records to ${topic}` : 'Edit and resend a record'}
      action="Send"
      isWide
      isComplete={Object.keys(errors).length === 0}
      submit={submit}
    >
      {children}
      {original !== undefined && (
        <TopicField value={draft.topic} error={errors['topic']} onChange={(changed) => setDraft({ ...draft, topic: changed })} />
      )}
      <RecordForm draft={draft} errors={errors} kept={kept} onChange={setDraft} />
      {destination.question}
    </Dialog>
  );
}

import type { ComponentChildren, JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { formatBytes } from '#text';
import { useLoad } from '../../../../api.ts';
import { Choice } from '../../../../components/choice.tsx';
import { Dialog } from '../../../../components/dialog.tsx';
import { Field, TextArea } from '../../../../components/field.tsx';
import { notify } from '../../../../components/toasts.tsx';
import { formatCountOf } from '../../../../format.ts';
import { checkImport, readImport } from './import-lines.ts';
import type { NewRecord } from './new-record.ts';
import { RecordWriter } from './record-writer.ts';
import { useDestination } from './use-destination.tsx';

export interface ImportDialogProps {
  readonly topic: string;
  /** Additional form fields, shown above the dialog's own fields. */
  readonly children: ComponentChildren;
  onSent(): void;
}

/** Writes many records, from a file or from text that the user has pasted. */
export function ImportDialog({ topic, children, onSent }: ImportDialogProps): JSX.Element {
  const [text, setText] = useState('');
  const [file, setFile] = useState<File>();
  const [keeps, setKeeps] = useState<{ keepsPartition?: boolean; keepsTimestamp: boolean }>({ keepsTimestamp: true });
  const [allowsExpired, setAllowsExpired] = useState(false);
  const [, setWritten] = useState(0);
  const input = useMemo(() => file ?? new Blob([text]), [file, text]);
  const { data: found, error, isLoading } = useLoad((signal) => checkImport(input, topic, signal), [input]);
  const keepsPartition = keeps.keepsPartition ?? found?.isResend ?? false;
  // Reuse the writer after an error, so that a retry writes only the remaining records.
  const writer = useMemo(() => new RecordWriter(readImport(input, topic)), [input]);
  const destination = useDestination(topic);
  const submit = async (signal: AbortSignal) => {
    await destination.check();
    const adapt = (record: NewRecord) => ({
      ...record,
      ...(!keepsPartition && { partition: undefined }),
      ...(!keeps.keepsTimestamp && { timestamp: undefined }),
    });
    await writer.run({ signal, adapt, allowExpired: allowsExpired, onProgress: setWritten }).catch((thrown: unknown) => {
      if (signal.aborted) notify(`Stopped. Wrote at least ${formatCountOf(writer.written, 'record')} to ${topic}.`);
      throw thrown;
    });
    notify(`Wrote ${formatCountOf(writer.written, 'record')} to ${topic}.`);
    onSent();
  };
  const isEmpty = input.size === 0;
  return (
    <Dialog
      title={`Send records to ${topic}`}
      action="Send"
      isWide
      isComplete={!isLoading && error === undefined && found !== undefined && found.records > 0}
      submit={submit}
    >
      {children}
      <Field label="File" hint="One record per line, as in an NDJSON export. The file can have any size.">
        {(field) => <input {...field} type="file" onChange={({ currentTarget }) => setFile(currentTarget.files?.[0])} />}
      </Field>
      {file === undefined && (
        <TextArea
          label="Or paste records"
          rows={8}
          placeholder={'{"key":"alice","value":{"item":"tea"}}\n{"key":"bob","value":null}'}
          value={text}
          onChange={setText}
        />
      )}
      <Choice
        label="Keep the partitions in the records. Otherwise, the key determines the partition."
        isChosen={keepsPartition}
        onChange={(keepsPartition) => setKeeps({ ...keeps, keepsPartition })}
      />
      <Choice
        label="Keep the timestamps in the records"
        isChosen={keeps.keepsTimestamp}
        onChange={(keepsTimestamp) => setKeeps({ ...keeps, keepsTimestamp })}
      />
      {keeps.keepsTimestamp && (
        <Choice
          label="Also write records that are so old that retention deletes them at once"
          isChosen={allowsExpired}
          onChange={setAllowsExpired}
        />
      )}
      {!isEmpty && (
        <p class={error === undefined ? 'notice' : 'notice bad'} role="status">
          {describe()}
        </p>
      )}
      {destination.question}
    </Dialog>
  );

  function describe(): string {
    if (error !== undefined) return error.message;
    if (isLoading || found === undefined) return 'Checking the records...';
    if (writer.written > 0) return `${formatCountOf(writer.written, 'record')} of ${found.records} written.`;
    return `Writes ${formatCountOf(found.records, 'record')} (${formatBytes(found.bytes)}) to ${topic}.`;
  }
}

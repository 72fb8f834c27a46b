import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { indentJson } from '#text';
import { api, isNotFound, useLoad } from '../../../../api.ts';
import { Dialog } from '../../../../components/dialog.tsx';
import { Field, SelectField } from '../../../../components/field.tsx';
import { notify } from '../../../../components/toasts.tsx';
import type { RecordPart } from '../../../../decode/decoded.ts';
import type { VersionName } from '../../../../registry.ts';
import { findSyntaxError } from './json-syntax.ts';
import { postRecords } from './post-records.ts';
import { randomKey } from './record-writer.ts';
import { TextEditor } from './text-editor.tsx';
import { useDestination } from './use-destination.tsx';

export interface SchemaRecordDialogProps {
  readonly topic: string;
  /** The schema of the key or the value. Default: the latest version of the topic's subject. */
  readonly versions?: Partial<Record<RecordPart, VersionName>>;
  /** Additional form fields, shown above the dialog's own fields. */
  readonly children?: ComponentChildren;
  onSent?(): void;
}

/** Writes a record that the server encodes with a schema. The form starts with a generated example. */
export function SchemaRecordDialog({ topic, versions, children, onSent }: SchemaRecordDialogProps): JSX.Element {
  const key = usePart(topic, 'key', versions?.key);
  const value = usePart(topic, 'value', versions?.value);
  const record = `{"key":${key.json},"value":${value.json}}`;
  // Keep the key for a retry, so that the record is not written twice after a lost response.
  const headers = useMemo(() => ({ 'idempotency-key': randomKey() }), [topic, record]);
  const destination = useDestination(topic);
  const submit = async () => {
    await destination.check();
    const [result] = await postRecords(topic, [record], { query: { ...key.query, ...value.query }, headers });
    notify(`Wrote the record to ${topic}, partition ${result!.partition}, offset ${result!.offset}.`);
    onSent?.();
  };
  return (
    <Dialog
      title={topic === '' ? 'Send a record' : `Send a record to ${topic}`}
      action="Send"
      isWide
      isComplete={topic !== '' && key.isComplete && value.isComplete}
      submit={submit}
    >
      {children}
      {key.fields}
      {value.fields}
      {destination.question}
    </Dialog>
  );
}

/** The key or value in the form: JSON if it has a schema, and otherwise text. An empty field means null. */
function usePart(topic: string, part: RecordPart, chosen: VersionName | undefined) {
  const subject = chosen?.subject ?? `${topic}-${part}`;
  const label = part === 'key' ? 'Key' : 'Value';
  const [message, setMessage] = useState<{ subject: string; name: string }>();
  const name = message?.subject === subject ? message.name : undefined;
  const [text, setText] = useState('');
  const { data, error, isLoading } = useLoad(
    (signal) =>
      api
        .getSchemaExample(
          { subject, version: String(chosen?.version ?? 'latest'), ...(name !== undefined && { message: name }) },
          { signal },
        )
        .catch((failure: Error) => (chosen === undefined && isNotFound(failure) ? undefined : Promise.reject(failure))),
    [subject, name],
  );
  useEffect(() => {
    if (data !== undefined) setText(indentJson(data.json));
  }, [data]);
  const isEmpty = text.trim() === '';
  const jsonError = data === undefined || isEmpty ? undefined : findSyntaxError(text);
  const messages = data?.type === 'PROTOBUF' ? data.messages : [];
  return {
    isComplete: !isLoading && error === undefined && jsonError === undefined,
    json: isEmpty ? 'null' : data === undefined ? JSON.stringify(text) : text,
    query: {
      ...(data !== undefined && { [`${part}Subject`]: subject, [`${part}Version`]: String(data.version) }),
      ...(name !== undefined && { [`${part}Message`]: name }),
    },
    fields: (
      <>
        {messages.length > 1 && (
          <SelectField
            label={`Message of the ${part}`}
            value={name ?? messages[0]!}
            options={Object.fromEntries(messages.map((each) => [each, each]))}
            onChange={(each) => setMessage({ subject, name: each })}
          />
        )}
        <Field
          label={label}
          hint={data && `JSON. The server encodes it with version ${data.version} of ${subject}.`}
          error={error?.message ?? jsonError?.message}
        >
          {(field) => (
            <TextEditor
              field={field}
              text={text}
              isJson={data !== undefined}
              rows={data === undefined ? 1 : Math.min(indentJson(data.json).split('\n').length + 1, 14)}
              placeholder={part === 'key' ? 'No key' : 'No value (tombstone)'}
              onChange={setText}
            />
          )}
        </Field>
      </>
    ),
  };
}

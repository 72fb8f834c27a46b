import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { decodeText } from '#text';
import { useLoad } from '../../../api.ts';
import { ifMatch, onlyCreate } from '../../../components/attempts.ts';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { ErrorNotice } from '../../../components/error-notice.tsx';
import { Field, SelectField, TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { registry, type SchemaContent, type SchemaType, schemaTypeNames } from '../../../registry.ts';
import { navigate, pathOf } from '../../../router.tsx';
import { untilTypingPauses } from '../../../typing.ts';
import { formatSchema } from '../schema-text.ts';
import { CheckResult, checkSchema } from './check-result.tsx';
import { indexOfPosition, type Position } from './messages.ts';
import { ReferencesField } from './references-field.tsx';
import { templates } from './templates.ts';

export interface SchemaEditorProps {
  /** If no subject is given, the editor asks for its name. */
  readonly subject?: string;
  /** The version to start from. */
  readonly base?: SchemaContent | undefined;
  /** The number of the subject's latest version. Undefined for a new subject. */
  readonly latest?: number | undefined;
}

/** Registers the first schema of a subject, or a new version. The registry checks the schema while the user types. */
export function SchemaEditor({ subject: fixedSubject, base, latest }: SchemaEditorProps): JSX.Element {
  const [name, setName] = useState('');
  const subject = fixedSubject ?? name.trim();
  const [content, setContent] = useState<SchemaContent>(() =>
    base === undefined
      ? { schemaType: 'AVRO', schema: templates.AVRO, references: [] }
      : { schemaType: base.schemaType, schema: formatSchema(base.schema), references: base.references },
  );
  const { schemaType, schema, references } = content;
  const area = useRef<HTMLTextAreaElement>(null);
  const isFilled = subject !== '' && schema.trim() !== '' && references.every((each) => each.name !== '' && each.subject !== '');
  const { data: check } = useLoad(
    async (signal) => {
      if (!isFilled) return undefined;
      await untilTypingPauses(signal);
      return checkSchema(subject, content, signal);
    },
    [subject, content],
  );
  const isTaken = latest === undefined && check !== undefined && ['compatible', 'incompatible', 'unchanged'].includes(check.kind);
  const submit: Submit = async (signal, attempt) => {
    const request = registry.register(subject, content, latest === undefined ? onlyCreate : ifMatch({ version: latest }));
    const result = await attempt(request, async () => (await registry.lookUp(subject, content, signal)) !== undefined);
    notify(`Registered ${result === undefined ? 'the schema' : `schema ${result.id}`} in ${subject}.`);
    navigate(pathOf('schemas', subject));
  };
  const changeType = (type: SchemaType) =>
    setContent({ ...content, schemaType: type, schema: schema === templates[schemaType] ? templates[type] : schema });
  const [fileError, setFileError] = useState<Error>();
  const readFile = async (file: File | undefined) => {
    if (file === undefined) return;
    try {
      const text = decodeText(new Uint8Array(await file.arrayBuffer()), file.name);
      setContent({ ...content, schemaType: schemaTypeOfFile(file.name, schemaType), schema: text });
      setFileError(undefined);
    } catch (error) {
      setFileError(error as Error);
    }
  };
  const goTo = (position: Position) => {
    const element = area.current!;
    const index = indexOfPosition(element.value, position);
    element.focus();
    element.setSelectionRange(index, index + 1);
    element.scrollTop = (element.scrollHeight * (position.line - 1)) / element.value.split('\n').length - element.clientHeight / 2;
  };
  return (
    <Dialog
      title={base === undefined ? `New subject ${fixedSubject ?? ''}` : `New version of ${subject}`}
      action="Register"
      isWide
      isComplete={check !== undefined && !isTaken && ['new', 'compatible', 'failed'].includes(check.kind)}
      submit={submit}
    >
      <div class="form-row">
        {fixedSubject === undefined && (
          <TextField
            label="Subject"
            hint="TOPIC-value for the values of a topic, TOPIC-key for its keys."
            placeholder="orders-value"
            autocomplete="off"
            value={name}
            onChange={setName}
          />
        )}
        <SelectField label="Format" value={schemaType} options={schemaTypeNames} onChange={(type) => changeType(type as SchemaType)} />
        <Field label="Read from a file">
          {(field) => (
            <input
              {...field}
              type="file"
              accept=".avsc,.json,.proto"
              onChange={({ currentTarget }) => readFile(currentTarget.files?.[0])}
            />
          )}
        </Field>
      </div>
      <ErrorNotice error={fileError} />
      <Field label="Schema">
        {(field) => (
          <textarea
            {...field}
            ref={area}
            class="schema-input"
            rows={13}
            wrap="off"
            spellcheck={false}
            autofocus={fixedSubject !== undefined}
            aria-invalid={check?.kind === 'invalid'}
            value={schema}
            onInput={({ currentTarget }) => setContent({ ...content, schema: currentTarget.value })}
          />
        )}
      </Field>
      <ReferencesField type={schemaType} references={references} onChange={(changed) => setContent({ ...content, references: changed })} />
      <div class="check-result" role="status" aria-busy={isFilled && check === undefined}>
        {!isFilled && (
          <p class="notice">
            {subject === '' ? 'Enter a subject.' : 'Complete the schema and its references.'} The registry then checks the schema.
          </p>
        )}
        {isTaken && <p class="notice bad">The subject {subject} already exists. To add a version, open its page.</p>}
        {isFilled &&
          !isTaken &&
          (check === undefined ? <p class="notice">Checking...</p> : <CheckResult check={check} text={schema} goTo={goTo} />)}
      </div>
    </Dialog>
  );
}

/** Guesses the schema type from a file name. A file with an unknown extension is assumed to be JSON: either Avro or JSON Schema. */
function schemaTypeOfFile(name: string, selected: SchemaType): SchemaType {
  if (name.endsWith('.proto')) return 'PROTOBUF';
  if (name.endsWith('.avsc')) return 'AVRO';
  return selected === 'PROTOBUF' ? 'JSON' : selected;
}

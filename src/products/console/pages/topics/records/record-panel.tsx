import type { JSX } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { formatBytes, indentJson, isJsonStructure, readableJson, readableText, showHeader } from '#text';
import { useLoad } from '../../../api.ts';
import { CopyButton } from '../../../components/copy-button.tsx';
import { Icon } from '../../../components/icon.tsx';
import { type FieldActions, JsonView, LongCode } from '../../../components/json/json-view.tsx';
import { LoadResult } from '../../../components/load-result.tsx';
import { notify } from '../../../components/toasts.tsx';
import { toBase64 } from '../../../decode/bytes.ts';
import { type DecodeFormat, decodeFormats } from '../../../decode/decode.ts';
import { type Decoder, useResolved } from '../../../decode/use-decoder.ts';
import { formatTime } from '../../../format.ts';
import { Link, navigate, pathOf, useLocation } from '../../../router.tsx';
import { FieldMenu } from './fields/field-menu.tsx';
import { addFilter, toggleColumn, useColumns, useMatches } from './fields/use-fields.ts';
import { findNext, findPrevious, readRecord } from './read-record.ts';
import { pathOfList, pathOfRecord, type RecordAddress } from './record-address.ts';
import { readQuery, showsUncommitted } from './record-query.ts';
import { decodePart, type ShownRecord } from './shown-record.ts';
import { isMarker, StateDetails } from './transactions/record-state.tsx';
import { RecordActions } from './write/record-actions.tsx';
import './record-panel.css';

/** A header value is cut off after this many characters, until the user expands it. */
const headerLength = 300;

export interface RecordPanelProps {
  readonly address: RecordAddress;
  readonly keys: Decoder;
  readonly values: Decoder;
  /** Called after the record has been written again. */
  onSent(): void;
}

/** One record, beside the list. Each record has its own URL. */
export function RecordPanel({ address, keys, values, onSent }: RecordPanelProps): JSX.Element {
  const { topic, partition, offset } = address;
  const isUncommitted = showsUncommitted(readQuery(useLocation().query));
  const { data, error, reload } = useLoad((signal) => readRecord(address, signal), [topic, partition, offset, isUncommitted]);
  const element = useRef<HTMLElement>(null);
  useEffect(() => element.current!.focus({ preventScroll: true }), []);
  const close = () => navigate(pathOfList(topic));
  const move = async (find: typeof findNext, missing: string) => {
    const found = await find(address).catch((failure: Error) => notify(failure.message));
    if (found !== undefined) navigate(pathOfRecord({ ...found, topic }), { replace: true });
    else if (found === undefined) notify(missing);
  };
  return (
    <aside
      class="record-panel"
      aria-label="Record"
      tabIndex={-1}
      ref={element}
      onKeyDown={({ key, target }) => {
        if (key === 'Escape' && (target as Element).closest('dialog') === null) close();
      }}
    >
      <div class="heading">
        <h2>
          Partition {partition}, offset {offset}
        </h2>
        <CopyButton label="Copy link" text={() => window.location.href} />
        <button
          type="button"
          class="plain"
          aria-label="Previous"
          title="Previous"
          onClick={() => move(findPrevious, `Partition ${partition} has no earlier record.`)}
        >
          <Icon name="left" />
        </button>
        <button
          type="button"
          class="plain"
          aria-label="Next"
          title="Next"
          onClick={() => move(findNext, `Partition ${partition} has no later record yet.`)}
        >
          <Icon name="right" />
        </button>
        <button type="button" class="plain" aria-label="Close" onClick={close}>
          <Icon name="close" />
        </button>
      </div>
      <LoadResult data={data} error={error} retry={reload} what="record" needs="READ on the topic" />
      {data !== undefined && error === undefined && (
        <RecordDetails key={`${partition}/${offset}`} record={data} keys={keys} values={values} onSent={onSent} />
      )}
    </aside>
  );
}

function RecordDetails({
  record,
  keys,
  values,
  onSent,
}: Omit<RecordPanelProps, 'address'> & { readonly record: ShownRecord }): JSX.Element {
  const { timestamp, value, headers, transaction } = record;
  if (isMarker(record)) return <StateDetails transaction={transaction} />;
  return (
    <>
      <div class="toolbar">
        <RecordActions records={[record]} onSent={onSent} />
        <HistoryLink record={record} />
      </div>
      <StateDetails transaction={transaction} />
      <p class="muted details">
        {formatTime(timestamp)} ({timestamp}){value !== null && `, ${formatBytes(value.length)}`}
        {record.key === null && ', no key'}
        {headers.length === 0 && ', no headers'}
      </p>
      {record.key !== null && <Content title="Key" record={record} decoder={keys} />}
      {headers.length > 0 && <Headers headers={headers} />}
      <Content title="Value" record={record} decoder={values} />
    </>
  );
}

interface ContentProps {
  readonly title: string;
  readonly record: ShownRecord;
  readonly decoder: Decoder;
}

function Content({ title, record, decoder }: ContentProps): JSX.Element {
  const { topic, part, format } = decoder;
  const decoded = useResolved(useMemo(() => decodePart(record, decoder), [record, decoder]));
  const { text = '', schemaId, problem, remark, guess } = decoded ?? {};
  const isRaw = format === 'hex' || format === 'text';
  const matches = useMatches();
  const columns = useColumns();
  const fields = useMemo(
    (): FieldActions => ({
      columns,
      toggleColumn: (path) => toggleColumn(columns, path),
      renderMenu: (field) => <FieldMenu {...field} values={decoder} />,
    }),
    [columns, decoder],
  );
  const absence =
    record[part] === null
      ? 'The record has no value (tombstone). In a compacted topic, it deletes the key.'
      : decoded === undefined
        ? 'Decoding...'
        : 'Empty, 0 bytes.';
  return (
    <section>
      <div class="heading">
        <h3>{title}</h3>
        {record[part] !== null && (
          <span>
            {schemaId !== undefined && (
              <Link class="schema-link" to={`/schemas?${new URLSearchParams({ id: String(schemaId), subject: `${topic}-${part}` })}`}>
                {typeof schemaId === 'number' ? `Schema ${schemaId}` : 'Schema'}
              </Link>
            )}
            {part === 'key' && text !== '' && text === readableText(record.key!) && (
              <button type="button" class="plain" onClick={() => addFilter(topic, { key: text })}>
                Filter by key
              </button>
            )}
            <select
              aria-label={`Format of the ${part}`}
              value={format}
              onChange={({ currentTarget }) => decoder.setFormat(currentTarget.value as DecodeFormat)}
            >
              {Object.entries(decodeFormats).map(([name, title]) => (
                <option key={name} value={name}>
                  {title}
                </option>
              ))}
            </select>
            <CopyButton
              label={`Copy ${title.toLowerCase()}`}
              text={() => (!isRaw && isJsonStructure(text) ? indentJson(readableJson(text)) : text)}
            />
          </span>
        )}
      </div>
      {problem !== undefined && <p class="notice warning">{problem}</p>}
      {text === '' ? (
        <p class="muted">{absence}</p>
      ) : (
        <JsonView label={title} text={text} isRaw={isRaw} matches={matches} fields={part === 'value' ? fields : undefined} />
      )}
      {guess !== undefined && <p class="muted">{guess} is a guess, because the bytes are not text.</p>}
      {remark !== undefined && <p class="muted">The data starts like a schema id. {remark}</p>}
    </section>
  );
}

function Headers({ headers }: Pick<ShownRecord, 'headers'>): JSX.Element {
  const matches = useMatches();
  const show = (text: string) => <LongCode text={text} length={headerLength} isJson={false} matches={matches} />;
  return (
    <section>
      <h3>Headers</h3>
      <dl class="headers" tabIndex={0}>
        {headers.map(([name, value], index) => {
          const shown = value && showHeader(name, value);
          return (
            <div key={index}>
              <dt>{show(name)}</dt>
              <dd>
                {shown === null ? <i class="muted">null</i> : show(shown.text)}
                {shown?.guess && <i class="muted"> {shown.guess}, guessed</i>}
              </dd>
            </div>
          );
        })}
      </dl>
    </section>
  );
}

/** Links to all records in the partition that have the same key as this record. The link keeps the display formats of keys and values. */
function HistoryLink({ record: { topic, partition, key, headers } }: { record: ShownRecord }): JSX.Element | null {
  const formats = [...useLocation().query].filter(([name]) => name === 'format' || name === 'keyFormat');
  if (!key?.length) return null;
  const text = readableText(key);
  // Use `keyBase64` for a key with a schema, because the filter `key` would compare its decoded JSON.
  const isPlain = text !== undefined && !/\p{Cc}/u.test(text) && !headers.some(([name]) => name === '__key_schema_id');
  const query = new URLSearchParams([isPlain ? ['key', text] : ['keyBase64', toBase64(key)], ['partition', String(partition)], ...formats]);
  return <Link to={`${pathOf('topics', topic, 'history')}?${query}`}>History of this key</Link>;
}

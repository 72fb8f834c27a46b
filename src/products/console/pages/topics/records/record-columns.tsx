import type { ComponentChildren, JSX } from 'preact';
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { KafkaRecord } from '#http/client/index.ts';
import { parseJsonPath, showHeader, valuesAt } from '#text';
import { Icon } from '../../../components/icon.tsx';
import { Code } from '../../../components/json/code.tsx';
import type { LazyColumn } from '../../../components/lazy-table/lazy-table.tsx';
import { type Decoder, useResolved } from '../../../decode/use-decoder.ts';
import { formatCount, formatTime } from '../../../format.ts';
import { excerptOf } from './excerpt.ts';
import { unquote } from './fields/conditions.ts';
import { RecordList, titleOfField, toggleColumn, useColumns, useMatches } from './fields/use-fields.ts';
import { type Preview, previewOf, sampleOf } from './previews.ts';
import { toBytes } from './shown-record.ts';
import { isMarker, StateBadge } from './transactions/record-state.tsx';

/** Widths in pixels of one character and of a cell's padding, as in record-table.css. */
const characterWidth = 7.9;
const padding = 18;
/** Number of records whose content sets the width of the columns. */
const sampleSize = 50;
const minValueWidth = 160;
const maxWrappedLines = 8;

type Column = LazyColumn<KafkaRecord>;

interface ColumnOptions {
  readonly records: readonly KafkaRecord[];
  readonly keys: Decoder;
  readonly values: Decoder;
  /** Width of the table in pixels. */
  readonly width: number;
  readonly isWrapped: boolean;
  /** The columns that do not depend on the content. */
  readonly select: Column & { readonly width: number };
  renderOffset(record: KafkaRecord): ComponentChildren;
}

/**
 * Returns the columns of a list of records, each as wide as its content. The value column gets the remaining width. Empty columns are
 * omitted. A narrow table also omits the less important columns.
 * @returns the columns, and the number of text lines in a row. All rows need the same height, because the table renders only the rows in
 * view.
 */
export function useRecordColumns(options: ColumnOptions): { columns: Column[]; lines: number } {
  const { records, keys, values, width, isWrapped, select, renderOffset } = options;
  const paths = useColumns();
  const matches = useMatches();
  const { showField } = useContext(RecordList);
  const sample = sampleOf(records, sampleSize);
  const valuePreviews = usePreviews(sample, values);
  // Never make a column narrower, so that the columns do not flicker in the live view.
  const longest = useMemo(() => new Map<string, number>(), [keys, values]);
  const lengthOf = (name: string, texts: readonly string[]) =>
    longest.set(name, Math.max(longest.get(name) ?? 0, ...texts.map(({ length }) => length))).get(name)!;
  const widthOf = (length: number, title: string, share = 1) =>
    Math.ceil(Math.max(title.length * characterWidth, Math.min(length * characterWidth, width * share)) + padding);
  const lengthIn = (pixels: number) => Math.floor((pixels - padding) / characterWidth);
  const ends = [...sample, ...records.slice(-sampleSize)];
  const withKey = useFirst(records, ({ key }) => key !== null);
  const withHeaders = useFirst(records, ({ headers }) => headers.length > 0);
  const withState = useFirst(records, ({ transaction }) => Boolean(transaction));

  const timeLength = lengthOf('Time', ends.map(timeOf));
  const time = { title: 'Time', class: 'time', width: widthOf(timeLength, 'Time'), render: timeOf };
  const partition = { title: 'Partition', isNumber: true, width: 76, render: (record: KafkaRecord) => record.partition };
  const offsets = ends.map((record) => formatCount(record.offset));
  const offset = { title: 'Offset', isNumber: true, width: widthOf(lengthOf('Offset', offsets), 'Offset'), render: renderOffset };
  const state = { title: 'State', width: 128, render: ({ transaction }: KafkaRecord) => <StateBadge transaction={transaction} /> };
  const keyTexts = usePreviews(withKey === undefined ? [] : [withKey, ...sample], keys).map(({ text }) => text);
  const keyWidth = widthOf(lengthOf('Key', keyTexts), 'null', 0.25);
  const key = {
    title: 'Key',
    class: 'key bytes',
    width: keyWidth,
    render: (record: KafkaRecord) => <Content record={record} decoder={keys} matches={matches} length={lengthIn(keyWidth) * lines} />,
  };
  const fields = paths.map((path) => {
    const title = titleOfField(path);
    const texts = valuePreviews.map((preview) => fieldOf(preview, path).text);
    return {
      title: path,
      class: 'path bytes',
      // Make the column wide enough for its title and the title's button.
      width: widthOf(Math.max(lengthOf(path, texts), title.length + 3), 'title', 0.25),
      header: (
        <span class="field-title">
          <button type="button" title="Show the values of this field" onClick={() => showField(path)}>
            {title}
          </button>
          <button type="button" aria-label={`Remove column ${title}`} onClick={() => toggleColumn(paths, path)}>
            <Icon name="close" />
          </button>
        </span>
      ),
      render: (record: KafkaRecord) => <FieldContent record={record} decoder={values} path={path} matches={matches} />,
    };
  });
  const headersWidth = widthOf(lengthOf('Headers', [...sample, withHeaders ?? { headers: [] }].map(headersOf)), 'Headers', 0.16);
  const headers = {
    title: 'Headers',
    class: 'headers bytes',
    width: headersWidth,
    render: (record: KafkaRecord) => (
      <div>
        <Code text={excerptOf(headersOf(record), false, matches, lengthIn(headersWidth) * lines)} isJson={false} matches={matches} />
      </div>
    ),
  };

  const valueTexts = valuePreviews.map(({ text }) => text);
  const valueLength = lengthOf('Value', valueTexts);
  const shown = new Set<Column & { readonly width: number }>([select, time, partition, offset, state, key, ...fields, headers]);
  if (withState === undefined) shown.delete(state);
  if (withKey === undefined) shown.delete(key);
  if (withHeaders === undefined) shown.delete(headers);
  const rest = () => [...shown].reduce((pixels, column) => pixels - column.width, width);
  const wanted = Math.max(minValueWidth, paths.length > 0 ? 0 : Math.min(widthOf(valueLength, 'Value'), width * 0.4));
  if (rest() < wanted) shown.delete(headers);
  for (const column of [select, partition, time]) if (rest() < minValueWidth) shown.delete(column);
  const lineLength = lengthIn(Math.max(rest(), minValueWidth));
  const lines: number = isWrapped ? Math.max(1, Math.min(maxWrappedLines, Math.ceil(valueLength / lineLength))) : 1;
  const value: Column = {
    title: 'Value',
    class: 'value bytes',
    render: (record) => <Content record={record} decoder={values} matches={matches} length={lineLength * lines} />,
  };
  const hasHeaders = shown.delete(headers);
  return { columns: [...shown, value, ...(hasHeaders ? [headers] : [])], lines };
}

/** Returns the first record for which `has` returns true. Keeps that result while the list grows. */
function useFirst(records: readonly KafkaRecord[], has: (record: KafkaRecord) => boolean): KafkaRecord | undefined {
  const found = useRef<KafkaRecord>(undefined);
  found.current ??= records.find(has);
  return found.current;
}

/** Returns the previews that are already decoded. The component renders again when the remaining previews are decoded. */
function usePreviews(records: readonly KafkaRecord[], decoder: Decoder): Preview[] {
  const [, render] = useState(0);
  const previews = records.flatMap((record) => previewOf(record, decoder) ?? []);
  const pending = previews.filter((each) => each instanceof Promise);
  useEffect(() => {
    if (pending.length > 0) void Promise.all(pending).then(() => render((count) => count + 1));
  }, [pending.at(-1)]);
  return previews.filter((each): each is Preview => !(each instanceof Promise));
}

/** Leaves out the date if it is today. */
function timeOf({ timestamp }: KafkaRecord): string {
  return formatTime(timestamp).replace(formatTime(Date.now()).slice(0, 11), '');
}

function headersOf({ headers }: Pick<KafkaRecord, 'headers'>): string {
  return headers
    .map(([name, content]) => `${name}: ${content === null ? null : showHeader(String(name), toBytes(content)!).text}`)
    .join(', ');
}

interface CellProps {
  readonly record: KafkaRecord;
  readonly decoder: Decoder;
  readonly matches: RegExp | undefined;
}

/** A key or value. @param props.length the number of characters that fit into the cell */
function Content({ record, decoder, matches, length }: CellProps & { length: number }): JSX.Element {
  const preview = useResolved(previewOf(record, decoder));
  const isNull = record[decoder.part] === null;
  const hasContent = !isMarker(record);
  return useMemo(() => {
    if (!hasContent) return <div />;
    if (preview === undefined || preview.text === '') return <i class="muted">{isNull ? 'null' : preview ? 'empty' : 'decoding...'}</i>;
    return (
      <div>
        <Code text={excerptOf(preview.text, preview.isJson, matches, length)} isJson={preview.isJson} matches={matches} />
      </div>
    );
  }, [preview, hasContent, isNull, matches, length]);
}

function FieldContent({ record, decoder, matches, path }: CellProps & { path: string }): JSX.Element | null {
  const preview = useResolved(previewOf(record, decoder));
  if (preview === undefined) return null;
  const field = fieldOf(preview, path);
  return (
    <div>
      <Code {...field} matches={matches} />
    </div>
  );
}

/** Cache of field texts. Finding a field in a large value takes some milliseconds, and the table renders at each scroll step. */
const fieldCaches = new WeakMap<Preview, Map<string, { text: string; isJson: boolean }>>();

/** Returns the values at a JSON path as text for a table cell. Strings are shown without quotes. */
function fieldOf(preview: Preview, path: string): { text: string; isJson: boolean } {
  const cache = fieldCaches.get(preview) ?? fieldCaches.set(preview, new Map()).get(preview)!;
  if (!cache.has(path)) {
    const found = preview.isJson ? valuesAt(preview.text, parseJsonPath(path)!.path).slice(0, 100) : [];
    cache.set(path, { text: found.map(unquote).join(', ').slice(0, 300), isJson: found.every((json) => json[0] !== '"') });
  }
  return cache.get(path)!;
}

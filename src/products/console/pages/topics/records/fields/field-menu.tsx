import './fields.css';
import type { JSX } from 'preact';
import { useContext, useEffect, useRef } from 'preact/hooks';
import { formatJsonPath, isJsonStructure, type JsonStep, parseJsonPath, valuesAt } from '#text';
import { useLoad } from '../../../../api.ts';
import { CopyButton } from '../../../../components/copy-button.tsx';
import { Icon } from '../../../../components/icon.tsx';
import { Code } from '../../../../components/json/code.tsx';
import { linesOf, pathOfLine } from '../../../../components/json/json-lines.ts';
import type { Decoder } from '../../../../decode/use-decoder.ts';
import { formatCount, formatCountOf } from '../../../../format.ts';
import { type Preview, previewOf, sampleOf } from '../previews.ts';
import { conditionOf, inAnyElement, unquote } from './conditions.ts';
import { addFilter, RecordList, titleOfField, toggleColumn, useColumns } from './use-fields.ts';

const maxCountedRecords = 1_000;
const maxShownValues = 8;
/** Limits for listing the JSON fields of a topic. Only the first lines of a few records are examined. */
const fieldLimits = { records: 100, lines: 200, fields: 60 };

interface FieldMenuProps {
  readonly path: readonly JsonStep[];
  /** The JSON of the value that the user has clicked. */
  readonly json?: string | undefined;
  readonly values: Decoder;
}

/**
 * The menu of a JSON field: filter by a value, or show the field as a column. Also lists the field's most common values in the loaded
 * records.
 */
export function FieldMenu({ path, json, values }: FieldMenuProps): JSX.Element {
  const columns = useColumns();
  const name = formatJsonPath(path)!;
  const anyPath = inAnyElement(path);
  const counted = useSample(values, maxCountedRecords, (previews) => ({ total: previews.length, counts: countValues(previews, anyPath) }));
  const element = useRef<HTMLElement>(null);
  useEffect(() => void element.current!.scrollIntoView({ block: 'nearest' }), [counted === undefined]);
  const filter = (operator: '=' | '!=', value: string) => {
    const condition = conditionOf(anyPath, operator, value);
    return { disabled: condition === undefined, onClick: () => addFilter(values.topic, { where: [condition!] }) };
  };
  return (
    <section ref={element} class="field-menu" aria-label={`Field ${titleOfField(name)}`}>
      <div class="toolbar">
        {json !== undefined && (
          <>
            <button type="button" {...filter('=', json)}>
              <Icon name="filter" />
              Filter by this value
            </button>
            <button type="button" {...filter('!=', json)}>
              Exclude
            </button>
          </>
        )}
        <button type="button" onClick={() => toggleColumn(columns, name)}>
          <Icon name="columns" />
          {columns.includes(name) ? 'Remove column' : 'Add as column'}
        </button>
        {json !== undefined && <CopyButton label="Copy" text={() => unquote(json)} />}
      </div>
      {counted === undefined ? (
        <p class="muted">Counting...</p>
      ) : (
        <>
          <p class="muted">
            <code>{formatJsonPath(anyPath)}</code> has {formatCountOf(counted.counts.length, 'value')} in{' '}
            {formatCountOf(counted.total, 'loaded record')}.{counted.counts.length > 0 && ' Click one to search the whole topic.'}
          </p>
          <ul>
            {counted.counts.slice(0, maxShownValues).map(([value, count]) => (
              <li key={value}>
                <button type="button" style={{ '--share': `${(100 * count) / counted.total}%` }} {...filter('=', value)}>
                  <span>
                    <Code text={value.slice(0, 200)} isJson />
                  </span>{' '}
                  <span>{formatCount(count)}</span>
                </button>
              </li>
            ))}
          </ul>
        </>
      )}
    </section>
  );
}

/** Lists the JSON fields of the loaded records. Checking a field shows it as a column. Clicking the name of a field shows its values. */
export function FieldList({ chosen, values }: { chosen: string; values: Decoder }): JSX.Element {
  const columns = useColumns();
  const { showField } = useContext(RecordList);
  const found = useSample(values, fieldLimits.records, findFields);
  const paths = [...new Set([...(found ?? []), ...columns])];
  return (
    <section class="field-list card" aria-label="Fields">
      <div>
        <p class="muted">
          {found !== undefined && paths.length === 0
            ? 'The loaded records have no JSON fields.'
            : 'Check a field to show it as a column. Click its name to filter by its values.'}
        </p>
        <ul>
          {paths.map((path) => (
            <li key={path}>
              <input
                type="checkbox"
                aria-label={`Show ${titleOfField(path)} as a column`}
                checked={columns.includes(path)}
                onChange={() => toggleColumn(columns, path)}
              />
              <button type="button" class="plain" aria-expanded={path === chosen} onClick={() => showField(path === chosen ? '' : path)}>
                {titleOfField(path)}
              </button>
            </li>
          ))}
        </ul>
      </div>
      {chosen !== '' && <FieldMenu key={chosen} path={parseJsonPath(chosen)!.path} values={values} />}
    </section>
  );
}

/**
 * Summarizes the values of the loaded records. Recomputes the summary every second, because a search or the live view may still add
 * records.
 */
function useSample<Result>(values: Decoder, count: number, summarize: (previews: (Preview | undefined)[]) => Result): Result | undefined {
  const list = useContext(RecordList);
  const load = async () => summarize(await Promise.all(sampleOf(list.records, count).map((record) => previewOf(record, values))));
  return useLoad(load, [values], { everyMs: 1_000 }).data;
}

/** The values at a path with the number of records that have them, the most common first. */
function countValues(previews: readonly (Preview | undefined)[], path: readonly JsonStep[]): [json: string, count: number][] {
  const counts = new Map<string, number>();
  for (const preview of previews)
    if (preview?.isJson) for (const json of new Set(valuesAt(preview.text, path))) counts.set(json, (counts.get(json) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1]);
}

function findFields(previews: readonly (Preview | undefined)[]): string[] {
  const paths = new Set<string>();
  for (const preview of previews) {
    if (!preview?.isJson || !isJsonStructure(preview.text)) continue;
    let count = 0;
    for (const line of linesOf(preview.text, () => false)) {
      if (count++ === fieldLimits.lines || paths.size === fieldLimits.fields) break;
      const path = line.kind === 'value' && line.depth > 0 ? formatJsonPath(inAnyElement(pathOfLine(line))) : undefined;
      if (path !== undefined) paths.add(path);
    }
  }
  return [...paths];
}

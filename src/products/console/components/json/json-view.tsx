import { type ComponentChildren, Fragment, type JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { formatJsonPath, hasTooManyValues, isJsonStructure, membersOf, readableJson } from '#text';
import { formatCount, formatCountOf } from '../../format.ts';
import { Code } from './code.tsx';
import { type JsonLine, linesOf, pathOfLine } from './json-lines.ts';

/** Number of lines that are rendered in one step. More lines would block the page. */
const linesPerStep = 100;
/** Number of characters that are shown before the user clicks "more": `valueLength` for one JSON value, and `textLength` for other text. */
const valueLength = 500;
const textLength = 10_000;
/** Number of additional characters to show after each click on "more". */
const charactersPerStep = 20_000;

/** A field that the user has clicked. */
export interface JsonField {
  readonly path: readonly (string | number)[];
  /** The JSON of the value. Undefined for an object or array. */
  readonly json: string | undefined;
}

/** The actions that users can apply to the fields of a JSON value. */
export interface FieldActions {
  /** Paths of the JSON fields that the table shows as columns. */
  readonly columns: readonly string[];
  toggleColumn(path: string): void;
  /** The content that appears below a clicked field. */
  renderMenu(field: JsonField): ComponentChildren;
}

export interface JsonViewProps {
  /** Names the view for screen readers. */
  readonly label: string;
  readonly text: string;
  /** Finds the parts to highlight. Needs the flag `g`. The view starts at the first match. */
  readonly matches?: RegExp | undefined;
  /** True to show the text unchanged, even if it is JSON. */
  readonly isRaw?: boolean;
  readonly fields?: FieldActions | undefined;
}

/** Shows a key or value of any size. JSON gets colors and folding, and keeps the digits of its numbers. Other text stays unchanged. */
export function JsonView({ label, text, matches, isRaw = false, fields }: JsonViewProps): JSX.Element {
  // `key` changes with the text or the search. A new key resets the folding and the scroll position.
  const { json, key } = useMemo(
    () => ({ json: !isRaw && !hasTooManyValues(text) && isJsonStructure(text) ? readableJson(text) : undefined, key: {} }),
    [text, isRaw, matches],
  );
  if (json !== undefined) return <Tree key={key} label={label} text={json} matches={matches} fields={fields} />;
  return (
    <Frame key={key} label={label}>
      <LongCode text={text} length={textLength} isJson={false} matches={matches} />
    </Frame>
  );
}

function Frame({ label, onEnd, children }: { label: string; onEnd?(): void; children: ComponentChildren }): JSX.Element {
  const element = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const frame = element.current!;
    const mark = frame.querySelector('mark');
    if (mark !== null) frame.scrollTop = mark.getBoundingClientRect().top - frame.getBoundingClientRect().top - frame.clientHeight / 2;
  }, []);
  const scroll = () => {
    const { scrollTop, clientHeight, scrollHeight } = element.current!;
    if (scrollTop + 2 * clientHeight > scrollHeight) onEnd?.();
  };
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll with the arrow keys
    <section ref={element} class="json-view" aria-label={label} tabIndex={0} onScroll={scroll}>
      {children}
    </section>
  );
}

function Tree({ label, text, matches, fields }: Omit<JsonViewProps, 'isRaw'>): JSX.Element {
  /**
   * The folding state. `isAll` is true after "Fold all". `toggled` has the start positions of the objects and arrays that are exceptions to
   * `isAll`.
   */
  const [folding, setFolding] = useState({ isAll: false, toggled: new Set<number>() });
  const [range, setRange] = useState(() => rangeOfFirstMatch(text, matches));
  const [clicked, setClicked] = useState<number>();
  const { lines, hasMore } = useMemo(() => {
    const lines: JsonLine[] = [];
    let index = 0;
    for (const line of linesOf(text, (start, depth) => (folding.isAll && depth > 0) !== folding.toggled.has(start))) {
      if (index >= range.to) return { lines, hasMore: true };
      if (index++ >= range.from) lines.push(line);
    }
    return { lines, hasMore: false };
  }, [folding, range]);
  const fold = (start: number) =>
    setFolding(({ isAll, toggled }) => {
      const next = new Set(toggled);
      if (!next.delete(start)) next.add(start);
      return { isAll, toggled: next };
    });
  const foldAll = () => {
    setFolding({ isAll: !folding.isAll, toggled: new Set() });
    setRange({ from: 0, to: linesPerStep });
  };
  const showMore = () => hasMore && setRange({ ...range, to: range.to + linesPerStep });
  const click = (start: number) => setClicked((previous) => (previous === start ? undefined : start));
  return (
    <div class="json-tree">
      <Frame label={label} onEnd={showMore}>
        {range.from > 0 && (
          <button type="button" class="plain" onClick={() => setRange({ ...range, from: Math.max(0, range.from - linesPerStep) })}>
            Show earlier lines ({formatCount(range.from)})
          </button>
        )}
        {lines.map((line) => (
          <Fragment key={line.start}>
            <Line {...{ text, line, matches, fields }} isClicked={line.start === clicked} onFold={fold} onClick={click} />
            {line.start === clicked &&
              fields?.renderMenu({
                path: pathOfLine(line),
                json: '{['.includes(text[line.start]!) ? undefined : text.slice(line.start, line.end),
              })}
          </Fragment>
        ))}
        {hasMore && (
          <button type="button" class="plain" onClick={showMore}>
            Show more lines
          </button>
        )}
      </Frame>
      {fields !== undefined && <p class="muted json-hint">Click a field to filter by it, or to show it as a column.</p>}
      {(folding.isAll || lines.some(({ depth }) => depth > 1)) && (
        <button type="button" class="plain fold-all" onClick={foldAll}>
          {folding.isAll ? 'Unfold all' : 'Fold all'}
        </button>
      )}
    </div>
  );
}

function rangeOfFirstMatch(text: string, matches: RegExp | undefined): { from: number; to: number } {
  const position = matches === undefined ? -1 : text.search(matches);
  let index = 0;
  for (const { end } of linesOf(text, () => false)) {
    if (end > position) break;
    index++;
  }
  const from = index < linesPerStep ? 0 : index - linesPerStep / 5;
  return { from, to: from + linesPerStep };
}

interface LineProps extends Pick<JsonViewProps, 'text' | 'matches' | 'fields'> {
  readonly line: JsonLine;
  readonly isClicked: boolean;
  onFold(start: number): void;
  onClick(start: number): void;
}

function Line({ text, line, matches, fields, isClicked, onFold, onClick }: LineProps): JSX.Element {
  const { kind, depth, name, start, end, hasComma } = line;
  // Memoize the element, because Preact does not render an unchanged element again. This keeps a view with thousands of lines fast.
  return useMemo(() => {
    const path = name === undefined ? undefined : formatJsonPath(pathOfLine(line));
    const prefix = typeof name === 'string' ? `${name.length > valueLength ? `${name.slice(0, valueLength)}…"` : name}: ` : '';
    const isLong = kind === 'value' && end - start > valueLength;
    const value = kind === 'folded' ? (text[start] === '{' ? '{…}' : '[…]') : isLong ? '' : text.slice(start, end);
    const code = <Code text={prefix + value} isJson matches={matches} />;
    const isField = fields !== undefined && path !== undefined;
    return (
      <div class="json-line" style={{ '--indent': `${depth * 2 + 2}ch` }}>
        {depth > 0 && (kind === 'open' || kind === 'folded') && (
          <button
            type="button"
            class="fold"
            aria-label={`Members of ${path ?? name}`}
            aria-expanded={kind === 'open'}
            onClick={() => onFold(start)}
          />
        )}
        {isField && (
          <button
            type="button"
            class="column"
            title="Show as a column"
            aria-label={`Column ${path}`}
            aria-pressed={fields.columns.includes(path)}
            onClick={() => fields.toggleColumn(path)}
          />
        )}
        {'  '.repeat(depth)}
        {isField && prefix + value !== '' ? (
          // biome-ignore lint/a11y/useSemanticElements: the text of a button cannot be selected, and does not wrap with its line
          <span
            class="json-field"
            role="button"
            tabIndex={0}
            aria-expanded={isClicked}
            onClick={() => getSelection()?.isCollapsed !== false && onClick(start)}
            onKeyDown={(event) => {
              if (event.key !== 'Enter' && event.key !== ' ') return;
              event.preventDefault();
              onClick(start);
            }}
          >
            {code}
          </span>
        ) : (
          code
        )}
        {isLong && <LongCode text={text.slice(start, end)} length={valueLength} isJson matches={matches} />}
        {hasComma && ','}
        {kind === 'folded' && <span class="muted"> {countMembers(text, start)}</span>}
      </div>
    );
  }, [kind, isClicked, fields]);
}

function countMembers(text: string, start: number): string {
  let count = 0;
  for (const _ of membersOf(text, start)) count++;
  return formatCountOf(count, text[start] === '{' ? 'field' : 'item');
}

/** A part of a long text, around its first match, with buttons that show more. */
export function LongCode({
  text,
  length,
  isJson,
  matches,
}: {
  text: string;
  length: number;
  isJson: boolean;
  matches: RegExp | undefined;
}): JSX.Element {
  const [{ from, to }, setRange] = useState(() => {
    const position = matches === undefined ? -1 : text.search(matches);
    const from = position < length * 0.8 || text.length <= length ? 0 : position - length / 5;
    return { from, to: from + length };
  });
  return (
    <span class={isJson && text[0] === '"' ? 'json-string' : ''}>
      {from > 0 && (
        <button type="button" class="plain" onClick={() => setRange({ from: Math.max(0, from - charactersPerStep), to })}>
          {formatCountOf(from, 'earlier character')}
        </button>
      )}
      <Code text={text.slice(from, to)} isJson={false} matches={matches} />
      {to < text.length && (
        <button type="button" class="plain" onClick={() => setRange({ from, to: to + charactersPerStep })}>
          {formatCountOf(text.length - to, 'more character')}
        </button>
      )}
    </span>
  );
}

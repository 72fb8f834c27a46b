import './code-lines.css';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatCountOf } from '../../format.ts';
import { Code } from '../json/code.tsx';
import type { Line } from './diff-lines.ts';

/** Number of lines that are shown at first. More would delay the page. */
const shownLines = 2_000;
/** Maximum length of a line with syntax highlighting. Highlighting longer lines would delay the page. */
const maxColoredLength = 2_000;

const elements = { same: 'code', added: 'ins', removed: 'del', skipped: 'i' } as const;

export interface CodeLinesProps {
  readonly label: string;
  readonly lines: readonly Line[];
  /** Selects the syntax highlighting. Avro schemas and JSON schemas are both highlighted as JSON. */
  readonly schemaType?: string;
}

/** Shows a text or a diff. The style sheet adds the line numbers and the diff signs, so that they are not copied with selected text. */
export function CodeLines({ label, lines, schemaType }: CodeLinesProps): JSX.Element {
  const [isWhole, setWhole] = useState(false);
  const isProtobuf = schemaType === 'PROTOBUF';
  const shown = isWhole ? lines : lines.slice(0, shownLines);
  return (
    <>
      <section class="code-lines" aria-label={label}>
        {shown.map(({ kind, text, number }, index) => {
          const Text = elements[kind];
          const hasColors = schemaType !== undefined && kind !== 'skipped' && text.length <= maxColoredLength;
          return (
            <div key={index} class={kind} data-number={number}>
              <Text>{hasColors ? <Code text={text} isJson={!isProtobuf} isProtobuf={isProtobuf} /> : text}</Text>
            </div>
          );
        })}
      </section>
      {shown.length < lines.length && (
        <button type="button" onClick={() => setWhole(true)}>
          Show all {formatCountOf(lines.length, 'line')}
        </button>
      )}
    </>
  );
}

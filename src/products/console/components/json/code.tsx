import './json.css';
import type { ComponentChildren, JSX } from 'preact';
import { escapeControls } from '#text';

/** Matches a JSON token: a string (possibly cut off, and followed by a colon if it is a property name), a number, or a literal. */
const token = /("(?:[^"\\]|\\.?)*"?)(?=(\s*:)?)|(-?\d[\d.eE+-]*)|true|false|null/g;
/** Matches a Protobuf token, with the same groups as `token`. Keywords are colored like names, and scalar types like literals. */
const protobufToken =
  /("(?:[^"\\]|\\.)*")|^ *(syntax|package|import|option|message|enum|oneof|repeated|optional|required|reserved)\b|\b(\d+)\b|\b(?:[su]?int\d\d|s?fixed\d\d|double|float|bool|string|bytes)\b/g;

export interface CodeProps {
  /** The text to show, at most a few thousand characters. JSON text may be truncated, but must not start inside a string. */
  readonly text: string;
  readonly isJson: boolean;
  /** True if the text is one line of a Protobuf schema. */
  readonly isProtobuf?: boolean;
  /** Finds the parts to highlight. Needs the flag `g`. */
  readonly matches?: RegExp | undefined;
}

/** A piece of text with highlighted matches, and with colors if it is JSON or Protobuf. */
export function Code({ text, isJson, isProtobuf, matches }: CodeProps): JSX.Element {
  const ranges =
    matches === undefined ? [] : Array.from(text.matchAll(matches), ({ index, 0: found }) => [index, index + found.length] as const);
  let at = 0;
  let range = 0;
  /** Renders the text from the current position up to `end`, with matches highlighted. A match can span several tokens. */
  const take = (end: number): ComponentChildren => {
    const pieces: ComponentChildren[] = [];
    while (at < end) {
      const [from, to] = ranges[range] ?? [end, end];
      const next = Math.min(end, at < from ? from : to);
      const piece = escapeControls(text.slice(at, next));
      pieces.push(at < from ? piece : <mark>{piece}</mark>);
      at = next;
      if (at >= to) range++;
    }
    return pieces.length === 1 ? pieces[0] : pieces;
  };
  const parts: ComponentChildren[] = [];
  const tokens = isJson || isProtobuf ? text.matchAll(isJson ? token : protobufToken) : [];
  for (const { index, 0: found, 1: string, 2: colon, 3: number } of tokens) {
    const kind = colon !== undefined ? 'key' : string !== undefined ? 'string' : number !== undefined ? 'number' : 'literal';
    parts.push(take(index), <span class={`json-${kind}`}>{take(index + found.length)}</span>);
  }
  return (
    <>
      {parts}
      {take(text.length)}
    </>
  );
}

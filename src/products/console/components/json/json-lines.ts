import { endOfString, endOfValue, maxIndentedDepth, skipSpace } from '#text';

/** A line of indented JSON: a whole value, or the first or last line of an object or array. */
export interface JsonLine {
  readonly kind: 'value' | 'open' | 'folded' | 'close';
  readonly depth: number;
  /** The first line of the surrounding object or array. */
  readonly parent: JsonLine | undefined;
  /** The name with its quotes, or the index in an array. Undefined for the root and for a closing bracket. */
  readonly name: string | number | undefined;
  /** Where the part of the line after the name starts in the JSON text. */
  readonly start: number;
  readonly end: number;
  readonly hasComma: boolean;
}

/** Splits valid JSON into lines. Works lazily, so the first lines of a large value are fast. */
export function* linesOf(text: string, isFolded: (start: number, depth: number) => boolean): Generator<JsonLine, void, undefined> {
  const open: { readonly line: JsonLine; count: number }[] = [];
  for (let at = skipSpace(text, 0); at < text.length;) {
    const isClose = text[at] === '}' || text[at] === ']';
    if (isClose) open.pop();
    const depth = open.length;
    const parent = open.at(-1);
    let name: JsonLine['name'];
    if (parent !== undefined && !isClose) {
      if (text[parent.line.start] === '[') name = parent.count++;
      else {
        name = text.slice(at, endOfString(text, at));
        at = skipSpace(text, skipSpace(text, at + name.length) + 1);
      }
    }
    const hasMembers = (text[at] === '{' || text[at] === '[') && !'}]'.includes(text[skipSpace(text, at + 1)]!);
    const kind = isClose ? 'close' : !hasMembers || depth >= maxIndentedDepth ? 'value' : isFolded(at, depth) ? 'folded' : 'open';
    const end = kind === 'open' || kind === 'close' ? at + 1 : endOfValue(text, at);
    const next = skipSpace(text, end);
    const line: JsonLine = { kind, depth, parent: parent?.line, name, start: at, end, hasComma: text[next] === ',' };
    if (kind === 'open') open.push({ line, count: 0 });
    yield line;
    at = line.hasComma ? skipSpace(text, next + 1) : next;
  }
}

/** The names and indexes that lead to the value of a line. */
export function pathOfLine({ parent, name }: JsonLine): (string | number)[] {
  if (parent === undefined || name === undefined) return [];
  return [...pathOfLine(parent), typeof name === 'number' ? name : (JSON.parse(name) as string)];
}

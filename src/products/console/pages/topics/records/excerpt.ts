import { endOfString } from '#text';

/** Number of characters that an excerpt shows before a match, if the cell is wide enough. */
const maxContext = 16;

/**
 * Returns the part of a text that a table cell shows. This is the start of the text, or the part around the first match if the match would
 * otherwise be cut off. White space is collapsed.
 * @param length the number of characters that fit into the cell
 */
export function excerptOf(text: string, isJson: boolean, matches: RegExp | undefined, length: number): string {
  const context = Math.min(maxContext, Math.floor(length / 4));
  const [found] = matches === undefined ? [] : text.matchAll(matches);
  const isInSight = found === undefined || found.index <= context || found.index + found[0].length < length;
  let from = isInSight ? 0 : found.index - context;
  let prefix = isInSight ? '' : '…';
  // Start the excerpt outside a JSON string, or at the string's opening quote. Otherwise, the syntax highlighting would be wrong.
  for (let at = isJson ? text.indexOf('"') : -1; at >= 0 && at < from;) {
    const end = endOfString(text, at);
    if (end > from && from - at <= context) from = at;
    else if (end > from) prefix = '"…';
    at = text.indexOf('"', end);
  }
  const part = text.slice(from, from + 4 * length).replaceAll(/\s{2,}/g, ' ');
  return prefix + (part.length > length + context ? `${part.slice(0, length + context)}…` : part);
}

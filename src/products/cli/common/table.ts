import { escapeControlCharacters } from '#util';

/**
 * Formats a text table with aligned columns, two spaces apart, without trailing spaces. Escapes control characters in cells, because a line
 * break in a name could forge a row.
 */
export function formatTable(headers: readonly string[], cells: readonly (readonly string[])[], indent = ''): string {
  const rows = cells.map((row) => row.map(escapeControlCharacters));
  const widths = headers.map((header, column) => rows.reduce((width, row) => Math.max(width, row[column]!.length), header.length));
  const line = (cells: readonly string[]) => `${indent}${cells.map((cell, column) => cell.padEnd(widths[column]!)).join('  ')}`.trimEnd();
  return [headers, ...rows].map((cells) => `${line(cells)}\n`).join('');
}

/** Formats broker ids for a table cell, with a dash for none. */
export function formatIds(ids: readonly number[]): string {
  return ids.length === 0 ? '-' : ids.join(',');
}

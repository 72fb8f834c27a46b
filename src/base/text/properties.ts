/**
 * Parses a Java properties file: one `name=value`, `name: value` or `name value` per line. `#` and `!` start a comment, a backslash at
 * the end continues the line.
 */
export function parseProperties(text: string): Map<string, string> {
  const settings = new Map<string, string>();
  for (const line of joinContinuedLines(text).split('\n')) {
    const trimmed = line.trim();
    if (trimmed === '' || trimmed.startsWith('#') || trimmed.startsWith('!')) continue;
    const [, name = '', value = ''] = /^((?:\\.|[^\s:=\\])+)\s*[:=\s]\s*(.*)$/.exec(trimmed) ?? [undefined, trimmed, ''];
    settings.set(unescapeProperty(name), unescapeProperty(value));
  }
  return settings;
}

/**
 * Parses a text like a value in a Java properties file: resolves escapes, and joins lines that end with a backslash. Other line breaks are
 * kept.
 */
export function parsePropertyValue(text: string): string {
  return unescapeProperty(joinContinuedLines(text));
}

function joinContinuedLines(text: string): string {
  return text.replace(/\r\n?/g, '\n').replace(/(?<!\\)((?:\\\\)*)\\\n[ \t]*/g, '$1');
}

function unescapeProperty(text: string): string {
  return text.replace(/\\(u[0-9a-fA-F]{4}|.)/g, (_, sequence: string) => {
    if (sequence.length === 5) return String.fromCharCode(Number.parseInt(sequence.slice(1), 16));
    return { n: '\n', t: '\t', r: '\r', f: '\f' }[sequence] ?? sequence;
  });
}

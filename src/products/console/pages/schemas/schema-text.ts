import { findJsonError, indentJson } from '#text';

/** Maximum line length for printing an object or array on a single line. */
const maxJoinedLength = 100;

/** Indents the compact JSON of a registry. A short object or array, such as a field, stays on one line. Protobuf is already formatted. */
export function formatSchema(text: string): string {
  if (findJsonError(text) !== undefined) return text.trimEnd();
  const lines: string[] = [];
  const starts: number[] = [];
  for (const line of indentJson(text).split('\n')) {
    lines.push(line);
    if (/[{[]$/.test(line)) starts.push(lines.length - 1);
    else if (/^ *[}\]]/.test(line)) {
      const start = starts.pop()!;
      // Keep one line per field in lists of fields, so that a new field is one new line in a diff.
      if (starts.length === 0 || lines.length - start > maxJoinedLength || /"(fields|properties)": .$/.test(lines[start]!)) continue;
      const members = lines.slice(start + 1, -1).map((member) => member.trim());
      const joined = lines[start] + members.join(' ') + line.trim();
      if (joined.length <= maxJoinedLength && !members.some((member) => /[{[]$/.test(member))) lines.splice(start, lines.length, joined);
    }
  }
  return lines.join('\n');
}

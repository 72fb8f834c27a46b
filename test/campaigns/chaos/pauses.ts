import { formatTable } from './table.ts';

/**
 * Returns the longest time without an acknowledgement between the kill of a broker and `until`. The first interval starts at the kill, not
 * at the last acknowledgement before the kill.
 * @param times acknowledgement times in ascending order
 */
export function longestPause(times: readonly number[], killedAt: number, until: number): number {
  let longest = 0;
  let before = killedAt;
  for (const time of times) {
    if (time <= killedAt || time > until) continue;
    longest = Math.max(longest, time - before);
    before = time;
  }
  return before === killedAt ? until - killedAt : longest;
}

/** Computes a percentile with the nearest-rank method. */
export function percentile(values: readonly number[], percent: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil((percent / 100) * sorted.length) - 1)] ?? Number.NaN;
}

/** Formats a table with percentiles of the pauses of each client, by the role of the killed broker. */
export function summarize(kills: readonly { readonly role: string; readonly pauses: ReadonlyMap<string, number> }[]): {
  table: string;
  worstP99: number;
} {
  const clients = [...new Set(kills.flatMap(({ pauses }) => [...pauses.keys()]))];
  const roles = [...new Set(kills.map(({ role }) => role))].sort();
  const rows: string[][] = [['client', 'killed', 'kills', 'p50', 'p99', 'max']];
  let worstP99 = 0;
  for (const client of clients) {
    for (const selectedRole of [undefined, ...roles]) {
      const chosen = kills.filter(({ role }) => selectedRole === undefined || role === selectedRole);
      const values = chosen.flatMap(({ pauses }) => pauses.get(client) ?? []);
      const figures = [percentile(values, 50), percentile(values, 99), Math.max(...values)];
      if (selectedRole === undefined) worstP99 = Math.max(worstP99, figures[1]!);
      rows.push([client, selectedRole ?? 'all', String(values.length), ...figures.map((ms) => String(Math.round(ms)))]);
    }
  }
  return { table: formatTable(rows), worstP99 };
}

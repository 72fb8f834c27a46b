const sizes = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** Formats a size with the unit that fits, such as `1.5 MiB`. `-` if it is unknown. */
export function formatBytes(value: number | string | null | undefined): string {
  if (value === null || value === undefined) return '-';
  let size = Number(value);
  let unit = 0;
  while (size >= 1024 && unit < sizes.length - 1) {
    size /= 1024;
    unit++;
  }
  return `${unit === 0 || size >= 100 ? Math.round(size) : size.toFixed(1)} ${sizes[unit]}`;
}

/**
 * Converts a size with a unit, such as `512 KiB` or `1.5GB`, to bytes. Both KB and KiB mean 1,024 bytes. Returns undefined for other text.
 */
export function parseSize(text: string): number | undefined {
  const [, number, unit = ''] = /^(\d+(?:\.\d+)?)\s*(b|[kmgt]i?b)$/.exec(text.toLowerCase()) ?? [];
  return number === undefined ? undefined : Math.round(Number(number) * 1024 ** 'bkmgt'.indexOf(unit[0]!));
}

/** Formats a count with its noun: `1 topic`, `2 topics`. */
export function pluralize(count: number, noun: string, formatCount: (count: number) => string = String): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/**
 * Formats a difference of offsets, as in `up to 12 records`. It is only an upper bound, because compaction and transaction markers leave
 * offsets without a record.
 */
export function formatRecordBound(offsets: number, formatCount?: (count: number) => string): string {
  return `${offsets === 0 ? '' : 'up to '}${pluralize(offsets, 'record', formatCount)}`;
}

/** Lists at most `max` names: `a, b and 3 more`. @param total the length of the whole list, if `names` is only its start */
export function listFirst(names: readonly string[], max: number, total = names.length): string {
  const listed = names.slice(0, max);
  return `${listed.join(', ')}${total > listed.length ? ` and ${total - listed.length} more` : ''}`;
}

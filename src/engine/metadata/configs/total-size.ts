/** The values of log.retention.total.size. */
import { parseSize } from '#text';
import type { ConfigRule } from './definition.ts';

/** A lower number without a unit is refused, because `80` or `500` probably means percent or megabytes, and would delete most records. */
const minPlainBytes = 1024 * 1024;

/** A size in bytes, or a share of the disk from 0 to 1. */
export type TotalSize = { readonly bytes: number } | { readonly shareOfDisk: number };

export const totalSizeRule: ConfigRule = {
  text: 'a size with a unit (10GiB), a share of the disk of at most 100% (70%), or -1 for no limit',
  accepts: (value) => value === '-1' || parseTotalSize(String(value)) !== undefined,
};

/** Parses `10GiB`, `10737418240` or `80%`. Returns undefined for -1, which means no limit, and for invalid text. */
export function parseTotalSize(text: string): TotalSize | undefined {
  const percent = Number(/^(\d+(?:\.\d+)?) ?%$/.exec(text)?.[1]);
  if (percent > 0 && percent <= 100) return { shareOfDisk: percent / 100 };
  const bytes = /^\d+$/.test(text) && Number(text) >= minPlainBytes ? Number(text) : parseSize(text);
  return bytes !== undefined && bytes > 0 ? { bytes } : undefined;
}

import { toJson } from '../json.ts';
import type { RecordGap } from './positions.ts';

export function gapAsJson({ topic, partition, from, to, reason }: RecordGap): string {
  return toJson({ topic, partition, from, to, reason });
}

import type { api } from '../../../api.ts';
import type { Group } from '../types.ts';

type ResetInput = Omit<Parameters<typeof api.resetGroupOffsets>[0], 'group' | 'dryRun'>;

/** The field values of the dialog that resets offsets, as text. */
export interface ResetForm {
  /** Empty for all topics. */
  readonly topic: string;
  /** Partitions of the topic, such as `0, 2-4`. Empty for all. */
  readonly partitions: string;
  readonly to: keyof typeof targets;
  /** Local time from an input of the type `datetime-local`. */
  readonly time: string;
  readonly count: string;
  readonly offset: string;
}

export const targets = {
  earliest: 'Earliest (all records)',
  latest: 'Latest (only new records)',
  time: 'A time',
  back: 'Back by a number of offsets',
  forward: 'Forward by a number of offsets',
  offset: 'An offset',
};

/** Converts the form to a request. Undefined while the form is incomplete. */
export function toReset(form: ResetForm, offsets: Group['offsets']): ResetInput | undefined {
  const target = toTarget(form);
  const scope = toScope(form, offsets);
  return target && scope && { ...target, ...scope };
}

function toTarget({ to, time, count, offset }: ResetForm): ResetInput | undefined {
  switch (to) {
    case 'earliest':
    case 'latest':
      return { to };
    case 'time': {
      const date = new Date(time);
      return Number.isNaN(date.getTime()) ? undefined : { toDatetime: date.toISOString() };
    }
    case 'back':
    case 'forward':
      return isInteger(count) ? { shiftBy: to === 'back' ? -Number(count) : Number(count) } : undefined;
    case 'offset':
      return isInteger(offset) ? { toOffset: Number(offset) } : undefined;
  }
}

function toScope({ topic, partitions, to }: ResetForm, offsets: Group['offsets']): ResetInput | undefined {
  if (topic === '') return { allTopics: true };
  const given = parsePartitions(partitions);
  if (given === undefined) return undefined;
  if (given.length > 0) return { topics: [{ topic, partitions: given }] };
  if (to !== 'back' && to !== 'forward') return { topics: [topic] };
  // Shift only the partitions that have a committed offset.
  const committed = offsets.filter((each) => each.topic === topic && each.currentOffset !== null);
  return { topics: [{ topic, partitions: committed.map(({ partition }) => partition) }] };
}

/** Parses a list such as `0, 2-4`. Undefined if it is invalid. */
export function parsePartitions(text: string): number[] | undefined {
  if (text.trim() === '') return [];
  const partitions = new Set<number>();
  for (const part of text.split(',')) {
    const [, first, last = first] = /^\s*(\d{1,6})(?:\s*-\s*(\d{1,6}))?\s*$/.exec(part) ?? [];
    if (first === undefined || Number(last) < Number(first)) return undefined;
    for (let partition = Number(first); partition <= Number(last); partition++) partitions.add(partition);
  }
  return [...partitions];
}

function isInteger(text: string): boolean {
  return /^\d{1,15}$/.test(text.trim());
}

import { formatBrokerIds, formatBytes } from '#text';
import { formatCountOf, formatDuration } from '../../format.ts';
import type { Goals } from './types.ts';

type Work = Pick<Goals, 'remainingMoves' | 'remainingBytes' | 'remainingMs' | 'throttledRate'>;

/** Describes the remaining work: `12 moves, 1.5 GiB to copy, about 31 s at up to 50.0 MiB/s per broker`. */
export function describeWork({ remainingMoves, remainingBytes, remainingMs, throttledRate }: Work): string {
  const moves = formatCountOf(remainingMoves, 'move');
  if (Number(remainingBytes) === 0) return `${moves}, nothing to copy`;
  const time = remainingMs === null ? 'time unknown' : `about ${formatDuration(Math.max(1, Math.round(Number(remainingMs) / 1000)))}`;
  const rate = throttledRate === null ? '' : ` at up to ${formatBytes(throttledRate)}/s per broker`;
  return `${moves}, ${formatBytes(remainingBytes)} to copy, ${time}${rate}`;
}

/** The completed part of the work, from 0 to 1. Counts bytes, or moves if no bytes are copied. Undefined if nothing moves. */
export function completedPart(
  goals: Pick<Goals, 'completedBytes' | 'remainingBytes' | 'completedMoves' | 'remainingMoves'>,
): number | undefined {
  const partOf = (completed: number, remaining: number) => (completed + remaining === 0 ? undefined : completed / (completed + remaining));
  return partOf(Number(goals.completedBytes), Number(goals.remainingBytes)) ?? partOf(goals.completedMoves, goals.remainingMoves);
}

/**
 * Describes which goals have ended between two responses. The text does not say that a goal has succeeded, because another user may have
 * cancelled it.
 */
export function describeEnd(before: Pick<Goals, 'done' | 'retired'>, after: Pick<Goals, 'done' | 'retired'>): string | undefined {
  const retired = after.retired.filter((id) => !before.retired.includes(id));
  if (retired.length > 0) return `Retired ${formatBrokerIds(retired)}.`;
  return after.done && !before.done ? 'The controller has no goals left.' : undefined;
}

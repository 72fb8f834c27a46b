import type { IncomingHttpHeaders } from 'node:http';
import Type from 'typebox';
import type { Clock } from '#platform';
import { firstIndexWhere } from '#util';
import { HttpProblem } from '../errors/problem.ts';
import { pathPrefixOf } from '../request/reverse-proxy.ts';
import { nullable, text } from './schemas.ts';

const defaultLimit = 100;

/** Query parameters of routes that return long lists page by page. */
export const pageParameters = {
  limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 1000, default: defaultLimit, description: 'Maximum number of entries' })),
  from: Type.Optional(text('text', { description: 'Where the page starts. `next` in the previous page contains it' })),
  skip: Type.Optional(Type.Integer({ minimum: 0, description: 'Number of entries to skip at the start of the list' })),
};

/** Properties of a page, in addition to its entries. */
export const pageProperties = {
  total: Type.Integer({ description: 'Number of entries on all pages' }),
  next: nullable(Type.String(), 'URL of the next page. `null` on the last page'),
};

export interface PageOptions<Item> {
  readonly clock: Clock;
  /** Path of the route, for the URL of the next page. */
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly query: { readonly limit?: number; readonly from?: string; readonly skip?: number };
  /** Whether an entry belongs to the list (default: all). */
  matches?(item: Item): boolean;
  /** Name of an entry. It is unique, and determines the order of entries with the same rank. */
  nameOf(item: Item): string;
  /** The number by which entries are sorted. By default, they are sorted only by name. */
  rankOf?(item: Item): number;
  readonly isDescending?: boolean;
}

interface Position {
  readonly rank: number;
  readonly name: string;
}

/**
 * Filters and sorts a list, and returns one page. Works in several turns of the event loop, and sorts only the entries of the page, so that
 * a long list does not block the event loop.
 * @throws HttpProblem 400 if `from` is invalid
 */
export async function pageOf<Item>(
  items: readonly Item[],
  options: PageOptions<Item>,
): Promise<{ readonly page: Item[]; readonly total: number; readonly next: string | null }> {
  const { clock, path, headers, query, matches = () => true, nameOf, rankOf = () => 0, isDescending = false } = options;
  const { limit = defaultLimit, from, skip = 0 } = query;
  const end = skip + limit;
  const direction = isDescending ? -1 : 1;
  const compare = (a: Position, b: Position) => {
    if (a.rank !== b.rank) return (a.rank - b.rank) * direction;
    return a.name === b.name ? 0 : a.name < b.name ? -direction : direction;
  };
  const after = from === undefined ? undefined : parsePosition(from);
  /**
   * Collects the first entries after the position `from`, in sorted order. Holds the entries to skip, the entries of this page, and the
   * first entry of the next page.
   */
  const first: (Position & { readonly item: Item })[] = [];
  let total = 0;
  for (const item of items) {
    await clock.scheduler.pause();
    if (!matches(item)) continue;
    total++;
    const entry = { rank: rankOf(item), name: nameOf(item), item };
    if (after !== undefined && compare(entry, after) <= 0) continue;
    const last = first.at(-1);
    // Try to append first, because most lists are already sorted by name.
    if (last === undefined || compare(entry, last) > 0) {
      if (first.length <= end) first.push(entry);
      continue;
    }
    first.splice(findPlace(first, entry, compare), 0, entry);
    if (first.length > end + 1) first.pop();
  }
  const page = first.slice(skip, end);
  const last = page.at(-1);
  const following = { ...query, skip: undefined, from: `${last?.rank}:${last?.name}` };
  const next = first.length > end && last !== undefined ? `${pathPrefixOf(headers)}${path}?${toQuery(following)}` : null;
  return { page: page.map(({ item }) => item), total, next };
}

/**
 * Ranks how well a name matches a search text: 0 for an exact match, 1 if the name starts with the text, otherwise 2. @param text in lower
 * case
 */
export function matchRank(name: string, text: string): number {
  const lower = name.toLowerCase();
  return lower === text ? 0 : lower.startsWith(text) ? 1 : 2;
}

/** Finds the index at which to insert an entry so that the list stays sorted. */
function findPlace(sorted: readonly Position[], entry: Position, compare: (a: Position, b: Position) => number): number {
  return firstIndexWhere(sorted.length, (index) => compare(sorted[index]!, entry) >= 0);
}

function parsePosition(text: string): Position {
  const [, rank, name] = /^(-?\d+):(.*)$/s.exec(text) ?? [];
  if (rank === undefined || name === undefined)
    throw new HttpProblem(400, 'INVALID_REQUEST', '"from" must come from the key "next" of the previous page.');
  return { rank: Number(rank), name };
}

function toQuery(parameters: Readonly<Record<string, unknown>>): URLSearchParams {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined);
  return new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)]));
}

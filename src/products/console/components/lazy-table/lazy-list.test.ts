import { expect, test } from 'vitest';
import { LazyList, type Part } from './lazy-list.ts';

/** A list of the numbers from 0 to 9999. `requests` contains the index of the first row of each request. */
function numbers() {
  const requests: number[] = [];
  const load = async ({ skip, limit }: Part) => {
    requests.push(skip);
    return { rows: Array.from({ length: limit }, (_, index) => skip + index), total: 10_000 };
  };
  return { requests, list: new LazyList([load], () => {}) };
}

test('only the rows in view are loaded, and only once', async () => {
  const { requests, list } = numbers();

  list.show(5_010, 5_060);
  await expect.poll(() => list.at(5_059)).toBeDefined();
  list.show(5_020, 5_050);
  await list.refresh();

  expect([list.total, list.at(5_010), list.at(0)]).toEqual([10_000, 5_010, undefined]);
  expect(requests).toEqual([5_000, 5_050, 5_000]);
});

test('rows that are scrolled past quickly are not loaded', async () => {
  const { requests, list } = numbers();

  for (let row = 0; row < 9_000; row += 100) list.show(row, row + 30);
  await expect.poll(() => list.at(8_900)).toBeDefined();

  expect(requests).toEqual([8_900]);
});

test('rows appear after the first loading step, and a refresh repeats only the last loading step', async () => {
  const steps: string[] = [];
  const step = (text: string) => async () => {
    steps.push(text);
    return { rows: [text], total: 1 };
  };
  const shown: unknown[] = [];
  const list: LazyList<string> = new LazyList([step('name'), step('name and size')], () => shown.push(list.at(0)));

  await list.refresh();
  await list.refresh();

  expect(shown).toEqual(['name', 'name and size', 'name and size']);
  expect(steps).toEqual(['name', 'name and size', 'name and size']);
});

test('a failed request is repeated by the next refresh', async () => {
  let isDown = true;
  const list = new LazyList<number>(
    [
      async () => {
        if (isDown) throw new Error('down');
        return { rows: [7], total: 1 };
      },
    ],
    () => {},
  );

  await list.refresh();
  expect(list.error?.message).toBe('down');
  isDown = false;
  await list.refresh();

  expect([list.error, list.at(0)]).toEqual([undefined, 7]);
});

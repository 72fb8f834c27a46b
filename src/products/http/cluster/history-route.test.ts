import { expect, test } from 'vitest';
import { type HistoryReport, measurements } from '#protocol/extensions/broker-report.ts';
import { alignHistories } from './history-route.ts';

function report(broker: number, startAgesMs: number[], values: number[]) {
  const lists = Object.fromEntries(measurements.map((name) => [name, values]));
  return { broker, result: { startAgesMs, values: lists, topics: [] } as unknown as HistoryReport };
}

test("for each timestamp, an aligned history contains each broker's sample that covers that time", () => {
  const reports = [report(1, [31_000, 21_000, 11_000, 1_000], [1, 2, 3, 4]), report(2, [8_000], [9]), report(3, [], [])];

  const { timestamps, brokers } = alignHistories(reports, 103_000, 3_600_000);

  expect(timestamps).toEqual([80_000, 90_000, 100_000, 103_000]);
  expect(brokers.map(({ cpu }) => cpu)).toEqual([
    [1, 2, 3, 4],
    [null, null, 9, 9],
    [null, null, null, null],
  ]);
  expect(alignHistories(reports, 103_000, 10_000).timestamps).toEqual([100_000, 103_000]);
});

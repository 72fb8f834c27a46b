import { expect, test } from 'vitest';
import { type Logger, silentLogger } from '#platform';
import { batchOf, createLog, ManualClock, startWorld } from '../testing.ts';
import { RetentionClock } from './retention-clock.ts';

const hourMs = 3_600_000;

function createClocks() {
  const clock = new ManualClock();
  const lines: string[] = [];
  const note = (_: object, message: string) => void lines.push(message);
  const logger: Logger = { ...silentLogger, info: note, warn: note };
  return { clock, lines, retention: new RetentionClock(clock, logger) };
}

test('after the wall clock has jumped ahead, the retention clock advances with the monotonic clock', async () => {
  const { clock, lines, retention } = createClocks();
  const before = retention.now();

  clock.jumpAhead(2 * hourMs);
  await clock.advance(hourMs);

  expect(retention.now()).toBe(before + hourMs);
  expect(retention.problem).toContain('jumped ahead by 120 min');

  clock.jumpAhead(0);
  expect(retention.now()).toBe(before + hourMs);
  expect(retention.problem).toBeUndefined();
  expect(lines).toEqual([expect.stringContaining('jumped ahead by 120 min'), 'the system clock was corrected: retention.ms uses it again']);
});

test('the retention clock follows the wall clock when the wall clock is corrected slightly or set back', () => {
  const { clock, lines, retention } = createClocks();

  for (let seconds = 50; seconds <= 500; seconds += 50) {
    clock.jumpAhead(seconds * 1000);
    expect(retention.now()).toBe(clock.now());
  }
  clock.jumpAhead(-hourMs);

  expect(retention.now()).toBe(clock.now());
  expect(lines).toEqual([]);
});

test('retention deletes no records when the wall clock jumps ahead, and later deletes the records that exceed retention.ms', async () => {
  const { clock, ...world } = startWorld();
  const { directory, log } = await createLog({ clock, ...world }, { retentionMs: hourMs });
  log.append(batchOf(['paid'], { timestamp: clock.now() }), { leaderEpoch: 0, origin: 'client' });
  log.highWatermark = log.logEndOffset;

  clock.jumpAhead(2 * hourMs);
  await directory.applyRetention();
  expect(log.logStartOffset).toBe(0n);

  await clock.advance(hourMs + 1000);
  await directory.applyRetention();
  expect(log.logStartOffset).toBe(1n);
});

import { expect, test } from 'vitest';
import { NodeClock, SeededRandom } from '#platform';
import { JoinedAppends } from './joined-appends.ts';

test('each log receives its small and large journal entries in order, joined into few appends', async () => {
  const random = new SeededRandom(1);
  const appends = new JoinedAppends(new NodeClock());
  const logs = [0, 1, 2].map(() => {
    const restored: Buffer[] = [];
    return { added: [] as Buffer[], restored, restore: (records: Buffer) => void restored.push(Buffer.from(records)) };
  });

  for (let index = 0; index < 10_000; index++) {
    const log = logs[random.below(logs.length)]!;
    const records = Buffer.alloc(index % 100 === 99 ? 100_000 : 1 + random.below(500), `${index},`);
    log.added.push(records);
    appends.add(log, records);
    if (appends.isFull) await appends.flush();
  }
  await appends.flush();

  for (const { added, restored } of logs) {
    expect(Buffer.concat(restored).equals(Buffer.concat(added))).toBe(true);
    expect(restored.length).toBeLessThan(added.length / 20);
  }
});

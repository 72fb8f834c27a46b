import { expect, test } from 'vitest';
import { defaultLogConfig } from '../format/log-config.ts';
import type { PartitionLog } from '../index.ts';
import { batchOf, contentOf, openDirectory, startWorld, topicId, type World } from '../testing.ts';

/** A data directory whose broker appends records while its files are copied one after another. */
class CopiedWhileRunning {
  readonly #world: World;
  readonly #logs: PartitionLog[] = [];
  readonly #expected: string[][] = [[], [], []];

  constructor(seed: number) {
    this.#world = startWorld(seed);
  }

  async run(): Promise<void> {
    const config = { ...defaultLogConfig, segmentBytes: 6000 };
    const directory = await openDirectory(this.#world, { config });
    directory.startHousekeeping();
    for (const partition of this.#expected.keys()) this.#logs.push(await directory.createPartition('orders', partition, topicId, config));
    for (let appended = 0; appended < 60; appended++) await this.#append();
    const before = this.#expected.map((records) => records.length);
    const copy = startWorld();
    await this.#copy('/data', copy);
    const lock = copy.disk.lock.bind(copy.disk);
    copy.disk.lock = (path) => ({ ...lock(path), isCopyOfLocked: true });

    const restarted = await openDirectory(copy, { config });

    expect(restarted.failedPartitions()).toEqual([]);
    for (const [partition, expected] of this.#expected.entries()) {
      const content = await contentOf(restarted.partition('orders', partition)!);
      expect(content).toEqual(expected.slice(0, content.length));
      expect(content.length).toBeGreaterThanOrEqual(before[partition]!);
    }
  }

  async #append(): Promise<void> {
    const { clock, random } = this.#world;
    const partition = random.below(this.#logs.length);
    const text = 'x'.repeat(random.below(400));
    this.#logs[partition]!.append(batchOf([text]), { leaderEpoch: 0, origin: 'client' });
    await this.#logs[partition]!.flush();
    this.#expected[partition]!.push(`${this.#expected[partition]!.length}:${text}`);
    if (random.chance(0.1)) await clock.advance(1000);
  }

  async #copy(path: string, to: World): Promise<void> {
    const { disk, random } = this.#world;
    const kind = disk.stat(path)?.kind;
    if (kind === 'directory') {
      to.disk.makeDirectory(path);
      for (const name of disk.list(path)) await this.#copy(`${path}/${name}`, to);
    } else if (kind === 'file') {
      to.disk.open(path, 'create').write([disk.readFile(path)], 0);
      if (random.chance(0.4)) for (let count = random.below(40); count > 0; count--) await this.#append();
    }
  }
}

test('a copy of the data directory of a running broker can be opened, and has all records that were flushed before the copy began', async () => {
  for (let seed = 1; seed <= 8; seed++) await new CopiedWhileRunning(seed).run();
});

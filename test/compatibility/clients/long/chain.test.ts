import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { CopyChain } from '../chain/chain.ts';
import { describeResult } from '../chain/verdict.ts';
import { thirdParty } from '../installed.ts';

describe.runIf(thirdParty.javaPrograms !== undefined)('copying records from topic to topic', () => {
  test('consumer groups copy 5,000 records exactly once while members join and leave and a broker is killed (T1, T6, T9)', {
    timeout: 400_000,
  }, async () => {
    const directory = mkdtempSync(join(tmpdir(), 'chain-'));
    const progressLines: string[] = [];
    const options = { records: 5000, levels: 3, rate: 1000, killIntervalMs: 4000, maxKills: 1, seed: 1 };
    const chain = new CopyChain({ ...options, directory, progress: (line) => progressLines.push(line) });
    try {
      const { isRight, lines } = describeResult(await chain.run(), options.records);

      expect(isRight, [...progressLines, ...lines].join('\n')).toBe(true);
    } finally {
      await chain.stop({ keep: false });
      rmSync(directory, { recursive: true, force: true });
    }
  });
});

import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'vitest';
import { RunningSetUp } from './run-set-up.ts';
import { setUps } from './set-ups.ts';

test.concurrent.for(setUps.map((setUp) => [setUp.name, setUp] as const))(
  '%s',
  { timeout: 200_000 },
  async ([, setUp], { expect, onTestFinished }) => {
    const { services, clients = [], brokers = [1], refusals, data } = setUp;
    const folder = mkdtempSync(join(tmpdir(), 'compose-'));
    const running = await RunningSetUp.start(services, folder);
    onTestFinished(async () => {
      await running.close();
      rmSync(folder, { recursive: true });
    });

    if (refusals !== undefined) {
      expect(await Promise.all(running.programs.map(({ ended }) => ended))).toEqual(services.map(() => 2));
      expect(running.programs.map(({ errors }) => errors)).toEqual(refusals.map((text) => expect.stringContaining(text)));
      return;
    }
    const results = await running.serve(clients, brokers.length);

    expect(results).toEqual(clients.map(({ isRejected }) => (isRejected ? expect.stringMatching(/^rejected/) : brokers)));
    if (services[0]!.volumes !== undefined) expect(existsSync(running.volume(services[0]!, `${data}/meta.properties`))).toBe(true);
  },
);

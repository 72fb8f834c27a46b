import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { problemKinds } from '#metadata';
import { findAlerts } from '../../../campaigns/alerts/find-alerts.ts';
import { type Recording, readRecording } from '../../../campaigns/alerts/recording.ts';
import { stories } from '../../../campaigns/alerts/stories.ts';
import { thirdParty } from '../installed.ts';
import { promtool } from './prometheus-process.ts';

describe.runIf(thirdParty.prometheus !== undefined)('the shipped alerts', () => {
  const command = thirdParty.prometheus!;

  test('each scenario that was recorded from real brokers raises exactly its expected alerts', async () => {
    const found = await findAlerts(command, new Map(Object.keys(stories).map((name) => [name, readRecording(name)])));

    expect(found).toEqual(Object.fromEntries(Object.entries(stories).map(([name, { alerts }]) => [name, alerts])));
  });

  test('each kind of problem raises one alert, although several brokers report it', async () => {
    const reportsOf = (kind: string): Recording =>
      new Map([1, 2].map((id) => [`kafkalite_problem{instance="${id}",kind="${kind}"}`, ['1']]));

    const found = await findAlerts(command, new Map(problemKinds.map((kind) => [kind, reportsOf(kind)])));

    expect(found).toEqual(Object.fromEntries(problemKinds.map((kind) => [kind, [expect.any(String)]])));
  });

  test('alerts that do not fire in any recorded scenario pass their test cases in alert-cases.yml', async () => {
    const { code, stdout, stderr } = await promtool(command, ['test', 'rules', join(import.meta.dirname, 'alert-cases.yml')]);

    expect(code, stdout + stderr).toBe(0);
  });
});

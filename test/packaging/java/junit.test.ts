/** Runs the JUnit tests of java/ with several versions of their libraries. The module's classes are compiled once, for the oldest. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run } from '../../support/processes.ts';
import { buildTimeoutMs, endOf } from './project.ts';
import { buildToolOptions, repository, root } from './repository.ts';

const target = mkdtempSync(join(tmpdir(), 'kafka-lite-target-'));

async function runMaven(...args: string[]): Promise<string> {
  const { code, stdout: output } = await run('mvn', ['-B', '-ntp', `-Dmaven.repo.local=${repository}`, `-Dtarget=${target}`, ...args], {
    cwd: join(root, 'java'),
    env: { MAVEN_OPTS: buildToolOptions, KAFKA_LITE_CACHE: join(target, 'cache') },
    timeoutMs: buildTimeoutMs,
  });
  expect(code, endOf({ output })).toBe(0);
  return output;
}

beforeAll(() => runMaven('compile'), buildTimeoutMs);
afterAll(() => rmSync(target, { recursive: true, force: true }));

test.for([
  'verify -Dspring-boot.version=3.2.12',
  'test -Dspring-boot.version=3.5.16 -Djunit-jupiter.version=5.12.2 -Dmaven.compiler.testRelease=25',
  'test -Pboot4',
])('mvn %s passes the tests with Spring and without', { timeout: buildTimeoutMs }, async (args) => {
  rmSync(join(target, 'test-classes'), { recursive: true, force: true });

  const output = await runMaven('-Dmaven.main.skip', ...args.split(' '));

  expect(output).toMatch(/Running \S+\.plain\..*Running \S+\.spring\./s);
});

test('the sources are formatted (mvn spotless:apply formats them)', { timeout: buildTimeoutMs }, async () => {
  await runMaven('spotless:check');
});

/** Runs the module's own JUnit tests with the oldest and the newest supported versions. */
import { join } from 'node:path';
import { test } from 'vitest';
import { buildTimeoutMs, expectPassed, JavaProject } from './project.ts';

test.for(['5.9.2', '6.1.3'])('the tests in plain/ pass with JUnit %s', { timeout: buildTimeoutMs }, async (version) => {
  using project = new JavaProject(join(import.meta.dirname, 'plain'));

  expectPassed(await project.test('Maven', [`-Djunit.version=${version}`]));
});

test.for(['3.2.12', '3.5.16', '4.1.0'])('the tests in spring/ pass with Spring Boot %s', { timeout: buildTimeoutMs }, async (version) => {
  using project = new JavaProject(join(import.meta.dirname, 'spring'));
  project.useSpringBoot(version);

  expectPassed(await project.test('Maven'));
});

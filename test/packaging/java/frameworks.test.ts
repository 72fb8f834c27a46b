/** Runs the lines that docs/java.md gives for other frameworks than Spring, each with a small service. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeFiles } from './guide.ts';
import { type Build, buildTimeoutMs, endOf, expectPassed, JavaProject } from './project.ts';

async function testWith(framework: 'micronaut' | 'quarkus'): Promise<Build> {
  using project = new JavaProject(join(import.meta.dirname, framework));
  writeFiles(project, framework);
  return await project.test('Maven', ['-DargLine=-XX:TieredStopAtLevel=1']);
}

test("a Quarkus service uses the cluster of the guide's test resource", { timeout: buildTimeoutMs }, async () => {
  expectPassed(await testWith('quarkus'));
});

test("a Micronaut service passes the guide's test, and closes before the cluster", { timeout: buildTimeoutMs }, async () => {
  const build = await testWith('micronaut');

  expectPassed(build);
  expect(build.output, endOf(build)).toContain('The broker outlives the application.');
});

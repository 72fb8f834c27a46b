/** Runs services/, whose ServicesTest.java has the expected verdict for each service. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { buildTimeoutMs, expectPassed, JavaProject } from './project.ts';

test.for([
  { springBoot: '4.1.0', args: [] },
  { springBoot: '3.5.16', args: ['-Dboot3'] },
])('with Spring Boot $springBoot, @Explore names the planted bugs, and passes the correct services', { timeout: buildTimeoutMs }, async ({
  springBoot,
  args,
}) => {
  using project = new JavaProject(join(import.meta.dirname, 'services'));
  project.useSpringBoot(springBoot);

  const build = await project.test('Maven', args);

  expectPassed(build);
  expect(build.output.match(/^services: \S+ in total/gm)).toHaveLength(7);
});

/** Runs services/, whose ServicesTest.java has the expected verdict for each service. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { buildTimeoutMs, expectPassed, JavaProject } from './project.ts';

test.for(['4.2.1', '3.5.16'])(
  'with Spring Boot %s, @Explore names the planted bugs, and passes the correct services',
  {
    timeout: buildTimeoutMs,
  },
  async (springBoot) => {
    using project = new JavaProject(join(import.meta.dirname, 'services'));
    project.useSpringBoot(springBoot);

    const build = await project.test('Maven');

    expectPassed(build);
    expect(build.output.match(/^services: \S+ in total/gm)).toHaveLength(7);
  },
);

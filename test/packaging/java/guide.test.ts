import { describe, expect, test } from 'vitest';
import { createGuideProject, expectStory, exploreWallet, fixWallet, storyLines } from './guide.ts';
import { buildTimeoutMs, endOf, expectPassed } from './project.ts';

describe.each(['Maven', 'Gradle'] as const)('a new %s project with the examples of docs/java.md', { timeout: buildTimeoutMs }, (tool) => {
  test('passes its tests', async () => {
    using project = createGuideProject(tool);

    const build = await project.test(tool);

    expectPassed(build);
    expect(Object.keys(build.classes).sort()).toEqual(['ImportingTest', 'OutageTest', 'PricesTest', 'ProducerTest', 'WalletTest']);
  });

  test('fails with the story of the guide if the test is explored', async () => {
    using project = createGuideProject(tool);
    exploreWallet(project);

    expectStory(await project.test(tool), storyLines);
  });

  test('passes with all faults after the fix of the guide', async () => {
    using project = createGuideProject(tool);
    exploreWallet(project);
    fixWallet(project);

    // Gradle shows the output of tests only with --info.
    const build = await project.test(tool, tool === 'Gradle' ? ['--info'] : []);

    expectPassed(build);
    expect(build.output, endOf(build)).toMatch(/The test passed with \d+ faults.*\bdatabase-outage:/s);
  });
});

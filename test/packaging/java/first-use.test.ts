/** The gate's test of the Java module. It runs Maven once, and tries only the fault of the guide's story. */
import { test } from 'vitest';
import { createGuideProject, expectStory, exploreWallet, story, storyLines } from './guide.ts';
import { buildTimeoutMs } from './project.ts';

test("in a Maven project from docs/java.md, the story's KAFKA_FAULT shows the bug, and the other tests pass", {
  timeout: buildTimeoutMs,
}, async () => {
  using project = createGuideProject('Maven');
  exploreWallet(project);

  const build = await project.test('Maven', ['-DargLine=-XX:TieredStopAtLevel=1'], { KAFKA_FAULT: /KAFKA_FAULT='(.+?)'/.exec(story)![1] });

  const isAboutOtherFaults = (line: string) => /^(The test also fails with|The test passed with|Not judged|Not tried)/.test(line);
  expectStory(
    build,
    storyLines.filter((line) => !isAboutOtherFaults(line)),
  );
});

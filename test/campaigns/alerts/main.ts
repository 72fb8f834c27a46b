import { isDeepStrictEqual, parseArgs } from 'node:util';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { findAlerts } from './find-alerts.ts';
import { writeRecording } from './recording.ts';
import { Stage } from './stage.ts';
import { stories } from './stories.ts';

const usage = `usage: npm run campaign alerts -- [--only NAME,...] [--write]
Stages each story of stories.ts on real brokers, records their metrics, and checks with promtool which alerts fire.
  --only NAME,...  stage only these stories: ${Object.keys(stories).join(', ')}
  --write          replace the files in recordings/, which test/compatibility/clients/prometheus/alerts.test.ts uses`;

const { values } = parseArgs({ options: { only: { type: 'string' }, write: { type: 'boolean' }, help: { type: 'boolean' } } });
const names = values.only?.split(',') ?? Object.keys(stories);
if (values.help || !names.every((name) => name in stories)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
if (thirdParty.prometheus === undefined) {
  console.error('not installed: Prometheus and promtool. Run npm run test:install.');
  process.exit(2);
}

let failures = 0;

async function run(name: string, stage: Stage): Promise<void> {
  const story = stories[name]!;
  {
    await using _ = stage;
    await stage.start(story);
    await story.play(stage);
    // The last scrape is held, so it must show the lasting state. Brokers check their groups every 5 s.
    await stage.scrapes(3);
  }
  if (values.write) writeRecording(name, stage.recording);
  const alerts = (await findAlerts(thirdParty.prometheus!, new Map([[name, stage.recording]])))[name];
  if (!isDeepStrictEqual(alerts, story.alerts)) throw new Error(`expected the alerts [${story.alerts}], but got [${alerts}]`);
  console.log(`${process.uptime().toFixed(0)} s: ${name} raises ${story.alerts.join(', ') || 'nothing'}`);
}

async function runRemaining(): Promise<void> {
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const stage = new Stage();
    await run(name, stage).catch((error: unknown) => {
      failures++;
      console.log(stage.describe());
      console.log(`PROBLEM: ${name}:`, error);
    });
  }
}

// The stories mostly wait, so two run at a time.
await Promise.all([runRemaining(), runRemaining()]);
// Clients may still retry.
process.exit(failures === 0 ? 0 : 1);

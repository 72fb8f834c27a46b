import { parseArgs } from 'node:util';
import { runFollowCampaign } from './follow-campaign.ts';

const usage = `usage: npm run campaign follow -- [--rate 5000] [--quiet-seconds 10]
Follows a topic with six partitions over HTTP while each of three brokers is killed once: with EventSource in Chromium, with fetch and with curl.
Fails if a client misses a record, or gets one twice or out of order.
  --rate N           written records per second (5000)
  --quiet-seconds N  time before the first broker is killed, and after each one has returned (10)`;

const { values } = parseArgs({ options: { rate: { type: 'string' }, 'quiet-seconds': { type: 'string' }, help: { type: 'boolean' } } });
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const { written, seconds, received, problems } = await runFollowCampaign({
  rate: Number(values.rate ?? 5_000),
  quietMs: Number(values['quiet-seconds'] ?? 10) * 1000,
  log: console.log,
});
console.log(`${written} records written in ${seconds.toFixed(0)} s: ${(written / seconds).toFixed(0)}/s`);
console.log(`received records: ${received}`);
console.log(problems.length === 0 ? 'each client got all records once and in order' : problems.join('\n'));
process.exitCode = problems.length === 0 ? 0 : 1;

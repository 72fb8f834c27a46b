import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { missingPrograms, thirdParty } from '../installed.ts';
import { CopyChain } from './chain.ts';
import { describeResult } from './verdict.ts';

const usage = `usage: npm run campaign chain -- [--records 100000] [--levels 3] [--every 20] [--rate 1000] [--seed N] [--keep] [--data DIR]
Copies records from topic to topic exactly once. The copies are made by consumer groups of Kafka's Java client, whose members join, leave and
are killed, while each broker in turn is killed with kill -9. Exits with 0 if every key is in each topic exactly once.
Needs npm run test:install.
  --records N   number of keys (100000)
  --levels N    number of copies (3)
  --every S     seconds between two kills of brokers (20); 0 for none
  --rate N      keys written per second (1000)
  --seed N      seed for members that join and leave; a run prints its seed
  --keep        keep the brokers' logs and data even if the run passes
  --data DIR    directory for these files`;

const { values } = parseArgs({
  options: {
    records: { type: 'string' },
    levels: { type: 'string' },
    every: { type: 'string' },
    rate: { type: 'string' },
    seed: { type: 'string' },
    keep: { type: 'boolean' },
    data: { type: 'string' },
    help: { type: 'boolean' },
  },
});
const records = Number(values.records ?? 100_000);
const levels = Number(values.levels ?? 3);
const killIntervalSeconds = Number(values.every ?? 20);
const rate = Number(values.rate ?? 1000);
const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));

if (values.help) {
  console.log(usage);
} else if (!(records > 0) || !(levels > 0) || !(killIntervalSeconds >= 0) || !(rate > 0) || !Number.isSafeInteger(seed)) {
  console.error(usage);
  process.exitCode = 2;
} else if (thirdParty.kafkaTools === undefined || thirdParty.javaPrograms === undefined) {
  for (const line of missingPrograms().filter((each) => each.includes('Kafka'))) console.error(line);
  process.exitCode = 2;
} else {
  process.exit(await runOnce());
}

async function runOnce(): Promise<number> {
  if (values.data !== undefined) mkdirSync(values.data, { recursive: true });
  const directory = values.data ?? mkdtempSync(join(tmpdir(), 'chain-'));
  const command = `npm run campaign chain -- --records ${records} --levels ${levels} --every ${killIntervalSeconds} --rate ${rate} --seed ${seed}`;
  console.log(command);
  const chain = new CopyChain({
    records,
    levels,
    killIntervalMs: killIntervalSeconds * 1000,
    rate,
    seed,
    directory,
    progress: (line) => console.log(line),
  });
  let isInterrupted = false;
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      isInterrupted = true;
      void chain.stop({ keep: false }).finally(() => process.exit(130));
    });
  let isRight = false;
  try {
    const report = await chain.run();
    const verdict = describeResult(report, records);
    isRight = verdict.isRight;
    for (const line of verdict.lines) console.log(line);
    writeFileSync(join(directory, 'report.json'), `${JSON.stringify({ command, ...report }, null, 2)}\n`);
  } finally {
    const isKept = !isInterrupted && (!isRight || values.keep === true || values.data !== undefined);
    await chain.stop({ keep: isKept });
    if (isKept) console.log(`the report, the logs and the data are in ${directory}`);
    else rmSync(directory, { recursive: true, force: true });
  }
  console.log(isRight ? '\nevery key is in each topic exactly once' : `\nFAILED. Run it again: ${command}`);
  return isRight ? 0 : 1;
}

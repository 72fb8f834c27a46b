import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { missingPrograms, thirdParty } from '../../compatibility/clients/installed.ts';
import { reportSkipped } from '../../support/ci-notes.ts';
import { loadHistory, runCheckers } from '../../support/history/index.ts';
import { ChaosRun } from './campaign.ts';
import { faultKinds } from './plan.ts';
import { formatCheckerResults, formatWorkloadSummary } from './verdict.ts';

const usage = `usage: npm run campaign chaos -- [--minutes 5] [--brokers 3] [--seed N] [--only TEXT] [--against kafka] [--keep] [--data DIR]
       npm run campaign chaos -- --check FILE
Injects faults into a cluster of processes while clients write and read, and then checks what the clients saw.
  --minutes N       duration of the faults, including the quiet time at the end (5)
  --brokers N       number of brokers, at least 3 (3)
  --seed N          seed for the faults and the written values; a run prints its seed
  --only TEXT       inject only the faults whose name contains the text, such as kill
  --against kafka   test Apache Kafka instead, as a control; needs npm run test:install
  --keep            keep the history, the logs and the data even if the run passes
  --data DIR        directory for these files
  --check FILE      check a saved history`;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string' },
    brokers: { type: 'string' },
    seed: { type: 'string' },
    only: { type: 'string' },
    against: { type: 'string' },
    keep: { type: 'boolean' },
    data: { type: 'string' },
    check: { type: 'string' },
    help: { type: 'boolean' },
  },
});
const durationMinutes = Number(values.minutes ?? 5);
const brokerCount = Number(values.brokers ?? 3);
const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000));
const chosenFaults = faultKinds.filter((kind) => kind.includes(values.only ?? ''));
const testedSystem = values.against ?? 'ours';

if (values.help) {
  console.log(usage);
} else if (values.check !== undefined) {
  const verdict = runCheckers(await loadHistory(values.check));
  console.log(formatCheckerResults(verdict));
  process.exitCode = verdict.some(({ count }) => count > 0) ? 1 : 0;
} else if (
  !(durationMinutes > 0) ||
  !(brokerCount >= 3) ||
  !Number.isSafeInteger(seed) ||
  chosenFaults.length === 0 ||
  (testedSystem !== 'ours' && testedSystem !== 'kafka')
) {
  console.error(usage);
  process.exitCode = 2;
} else if (testedSystem === 'kafka' && thirdParty.kafkaTools === undefined) {
  for (const line of missingPrograms().filter((each) => each.includes('Kafka'))) console.error(line);
  process.exitCode = 2;
} else {
  // Some client libraries keep reconnecting to stopped brokers, which would keep this process alive. Exit explicitly.
  process.exit(await runChaosTest(testedSystem));
}

async function runChaosTest(system: 'ours' | 'kafka'): Promise<number> {
  if (values.data !== undefined) mkdirSync(values.data, { recursive: true });
  const directory = values.data ?? mkdtempSync(join(tmpdir(), 'chaos-'));
  const only = values.only === undefined ? '' : ` --only '${values.only}'`;
  const flags = `--minutes ${durationMinutes} --brokers ${brokerCount} --seed ${seed}${only}${system === 'kafka' ? ' --against kafka' : ''}`;
  console.log(`npm run campaign chaos -- ${flags}`);
  const campaign = new ChaosRun({
    minutes: durationMinutes,
    brokers: brokerCount,
    seed,
    faultKinds: chosenFaults,
    against: system,
    directory,
    progress: (line) => console.log(line),
  });
  let interrupted: NodeJS.Signals | undefined;
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      if (interrupted !== undefined) process.exit(130);
      interrupted = signal;
      console.log(`${signal}: stopping the brokers; send it again to exit immediately`);
      campaign.abort();
    });
  }
  process.on('exit', () => campaign.killNow());

  let isRight = false;
  try {
    const report = await campaign.run();
    if (interrupted === undefined) {
      const verdict = runCheckers(report.history);
      isRight = report.problems.length === 0 && verdict.every(({ count }) => count === 0);
      const result = {
        name: report.name,
        minutes: durationMinutes,
        brokers: brokerCount,
        seed,
        verdict,
        problems: report.problems,
        exited: report.exitedBrokers,
      };
      writeFileSync(join(directory, 'verdict.json'), `${JSON.stringify(result, null, 2)}\n`);
      console.log(`\n${report.name}, ${brokerCount} brokers, ${durationMinutes} minutes, seed ${seed}\n`);
      console.log(formatWorkloadSummary(report));
      for (const kind of report.skippedFaults) reportSkipped(`the fault "${kind}", because only root on Linux may mount a small disk`);
      console.log(`\n${formatCheckerResults(verdict)}`);
      for (const problem of report.problems.slice(0, 50)) console.log(`problem: ${problem}`);
    }
  } finally {
    const isKept = interrupted === undefined && (!isRight || values.keep === true || values.data !== undefined);
    await campaign.stop({ keep: isKept });
    if (isKept) console.log(`the history, the logs and the data are in ${directory}`);
    else rmSync(directory, { recursive: true, force: true });
  }
  if (interrupted !== undefined) return 130;
  console.log(isRight ? '\npassed' : `\nFAILED. Run it again: npm run campaign chaos -- ${flags}`);
  return isRight ? 0 : 1;
}

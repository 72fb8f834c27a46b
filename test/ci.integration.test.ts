import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, matchesGlob } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import configuration from '../vitest.config.ts';
import { campaigns } from './campaigns/campaigns.ts';
import { run, runSuccessfully } from './support/processes.ts';

const root = join(import.meta.dirname, '..');
const bashArguments = (steps: string) => ['-c', `set -u; SEED=; source .ci/steps.sh; read_arguments "$@"\n${steps}\nrun_steps`, 'run'];

/** Runs a list of steps. The lines of the table are returned without their times, and without the commands that repeat a step. */
async function runSteps(steps: string, ...names: string[]) {
  const ended = await run('bash', [...bashArguments(steps), ...names], { cwd: root, timeoutMs: 50_000 });
  const lines = (ended.stdout.split(/^step +result +time\n/m)[1] ?? '').split('\n').filter((line) => !/^$|to repeat it/.test(line));
  return {
    ...ended,
    table: lines.map((line) =>
      line
        .replace(/(?:, in| +) ?\d+:\d\d$/, '')
        .replaceAll(/ +/g, ' ')
        .trim(),
    ),
  };
}

describe.runIf(process.platform === 'linux')('the runner of .ci/run', { timeout: 60_000 }, () => {
  test('exits with 0 if all steps pass', async () => {
    const { code, table } = await runSteps('step a 1m true; step b 1m true');

    expect([code, table]).toEqual([0, ['a passed', 'b passed', '0 of 2 steps failed']]);
  });

  test('continues after a failed step, lists it last, and exits with 1', async () => {
    const { code, table } = await runSteps("step a 1m 'exit 3'; step b 1m true");

    expect([code, table]).toEqual([1, ['b passed', 'a FAILED', 'failed: exit code 3', '1 of 2 steps failed']]);
  });

  test('prints the output of each step, and repeats the output of a failed step before the summary table', async () => {
    const { stdout } = await runSteps("step a 1m 'echo reason >&2; exit 3'; step b 1m 'echo fine'");

    expect(stdout).toMatch(/\nreason\n\n== b: echo fine\nfine\n\n== the last lines of a\nreason\n\nstep /);
  });

  test('the CI runner runs background steps in parallel with later steps, waits for them, and reports their failures', async () => {
    const file = join(mkdtempSync(join(tmpdir(), 'ci-steps-')), 'started');
    onTestFinished(() => rmSync(join(file, '..'), { recursive: true }));
    const first = `background_step a 30s 'until test -e ${file}; do sleep 0.05; done'`;

    const { code, table } = await runSteps(`${first}; background_step b 1m 'sleep 0.2; exit 3'; step c 1m 'touch ${file}'`);

    expect([code, table]).toEqual([1, ['a passed', 'c passed', 'b FAILED', 'failed: exit code 3', '1 of 3 steps failed']]);
  });

  test('fails a step that exceeds its time limit', async () => {
    const { code, table } = await runSteps("step a 0.2s 'sleep 100'");

    expect([code, table]).toEqual([1, ['a FAILED', 'failed: exceeded its time limit of 0.2s', '1 of 1 steps failed']]);
  });

  test('kills the processes that a step leaves behind', async () => {
    // A surviving process would keep the output open as descriptor 3, and `run` would time out.
    const { code } = await runSteps("exec 3>&1; step a 1m 'sleep 100 &'");

    expect(code).toBe(0);
  });

  test('stops the current step and starts no other after Ctrl-C', async () => {
    const child = spawn('bash', bashArguments("exec 3>&2; step a 1m 'sleep 0.2; echo started >&3; sleep 100'; step b 1m true"), {
      cwd: root,
    });
    child.stdout.resume();
    await once(child.stderr, 'data');

    child.kill('SIGINT');

    expect(await once(child, 'close')).toEqual([130, null]);
  });

  test('the CI script runs only the named steps, and rejects an unknown step name', async () => {
    const steps = 'step a 1m false; step a-b 1m true';

    expect(await runSteps(steps, 'a-b')).toMatchObject({ code: 0, table: ['a-b passed', '0 of 1 steps failed'] });
    expect(await runSteps(steps, 'b')).toMatchObject({ code: 2, stderr: 'There is no step "b". The steps are: a a-b. --full has more.\n' });
  });

  test('uses seed 1 in the CI gate and the date as the seed in a full run, and prints the command to rerun a failed step', async () => {
    const steps = 'step a 1m "exit $(by_mode 3 4)"';

    const [gate, full] = [await runSteps(steps), await runSteps(steps, '--full')];

    expect(gate.stdout).toMatch(/exit code 3\n +to repeat it: SEED=1 bash \.ci\/run a\n/);
    expect(full.stdout).toMatch(/exit code 4\n +to repeat it: SEED=\d\d[01]\d[0-3]\d bash \.ci\/run --full a\n/);
  });

  test('CI lists flaky, skipped and failed tests and errors outside tests, and fails the step for all but flaky tests', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ci-steps-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
    writeFileSync(
      join(directory, 'vitest.config.ts'),
      `import { CiNotes } from ${JSON.stringify(join(root, 'test', 'support', 'ci-notes-reporter.ts'))};
      export default { test: { globals: true, retry: 1, reporters: [new CiNotes()] } };`,
    );
    writeFileSync(join(directory, 'a.test.ts'), "let runs = 0; test('races', () => expect(++runs).toBe(2)); test('passes', () => {});");
    writeFileSync(join(directory, 'b.test.ts'), "describe.runIf(false)('Java', () => test('writes', () => {}));");
    writeFileSync(join(directory, 'c.test.ts'), "test('is wrong', () => expect(1).toBe(2));");
    writeFileSync(
      join(directory, 'd.test.ts'),
      `test('leaks', () => new Promise((resolve) => { Promise.reject(new Error('late')); setTimeout(resolve, 10); }));
      describe('cluster', () => { beforeAll(() => { throw new Error('no port'); }); test('starts', () => {}); });`,
    );
    const vitest = `'${process.execPath}' node_modules/vitest/vitest.mjs run --root '${directory}'`;

    const { table } = await runSteps(['a', 'b', 'c', 'd'].map((name) => `step ${name} 1m "${vitest} ${name}.test.ts"`).join('\n'));

    expect(table).toEqual([
      ...['a flaky', 'flaky: a.test.ts > races: expected 1 to be 2 // Object.is equality'],
      ...['b FAILED', 'skipped: b.test.ts > Java > writes'],
      ...['c FAILED', 'failed: c.test.ts > is wrong: expected 1 to be 2 // Object.is equality', 'failed: exit code 1'],
      ...['d FAILED', expect.stringMatching(/^failed: unhandled error in \S*d\.test\.ts: Error: late at /)],
      ...['failed: d.test.ts: no port', 'failed: exit code 1'],
      '3 of 4 steps failed',
    ]);
  });
});

/** Campaigns without their own step, and the test that runs each of them. */
const campaignsInTests: Readonly<Record<string, string>> = {
  'crash-points': 'test/campaigns/crash-points/crash-points.slow.test.ts',
  chain: 'test/compatibility/clients/long/chain.test.ts',
  copy: 'test/compatibility/clients/long/campaigns.test.ts',
  pause: 'test/compatibility/clients/long/campaigns.test.ts',
};

describe.runIf(process.platform === 'linux')('the steps of .ci/run', () => {
  /** Returns the commands of a mode, without running them. */
  async function listCommands(...args: string[]): Promise<string[]> {
    const script = readFileSync(join(root, '.ci/run'), 'utf8')
      .replace(/^cd .*$/m, '')
      .replace(/^run_steps$/m, () => `printf '%s\\n' "\${step_commands[@]}"`);
    return (await runSuccessfully('bash', ['-c', script, 'run', ...args], { cwd: root })).split('\n').map((line) => line.trim());
  }

  test('a full CI run and the CI workflow include every campaign, and all test files of every Vitest project', async () => {
    const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { scripts: Record<string, string> };
    // The workflow itself runs the campaign that needs a Docker engine.
    const inWorkflow = readFileSync(join(root, '.github/workflows/ci.yml'), 'utf8').match(/npm run campaign .*/g) ?? [];
    const commands = [...(await listCommands('--full')), ...inWorkflow].map((command) => command.replace(/ --$/, ''));
    const vitestCommands = [
      ...(commands.includes('npm ci && npm test') ? [scripts['test']] : []),
      ...['test:integration', 'test:slow'].flatMap((name) => (commands.includes(`npm run ${name}`) ? [scripts[name]] : [])),
      ...Object.entries(campaigns).flatMap(([name, { command }]) => (commands.includes(`npm run campaign ${name}`) ? command : [])),
    ];
    const runProjects = Array.from(vitestCommands.join(' ').matchAll(/--project (\S+)/g), ([, name]) => name!);
    const projects = (configuration.test!.projects as { test: { name: string } }[]).map((project) => project.test.name);
    const runCampaigns = commands.flatMap((command) => /^npm run campaign (\S+)/.exec(command)?.[1] ?? []);

    expect(projects.filter((name) => !runProjects.some((pattern) => matchesGlob(name, pattern)))).toEqual([]);
    expect([...new Set(runCampaigns), ...Object.keys(campaignsInTests)].sort()).toEqual(Object.keys(campaigns).sort());
    expect(Object.values(campaignsInTests).filter((path) => !existsSync(join(root, path)))).toEqual([]);
  });

  test('the CI gate starts with the command from the README, and runs all integration tests', async () => {
    const commands = await listCommands();

    expect(commands[0]).toBe('npm ci && npm test');
    expect(commands).toContain('npm run test:integration');
  });

  test('every test path in the CI gate exists, because Vitest would silently ignore the path of a renamed file', async () => {
    const paths = (await listCommands()).flatMap((command) => command.split(' ').filter((word) => word.includes('/')));

    expect(paths.length).toBeGreaterThan(10);
    expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
  });
});

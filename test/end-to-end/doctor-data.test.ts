import { appendFileSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { freePorts } from '../support/ports.ts';
import { runCommand, temporaryDirectory } from './cluster.ts';

async function doctor(...args: string[]): Promise<{ code: unknown; problems: string[] }> {
  const { code, output } = await runInProcess(['doctor', '--json', ...args]);
  const { findings } = JSON.parse(output) as { findings: { what: string; level: string; seen: string }[] };
  const problems = findings.filter(({ what, level }) => /^(Data|Set aside|Records)/.test(what) && level !== 'ok');
  return { code, problems: problems.map(({ level, seen }) => `${level} ${seen}`) };
}

test('doctor verifies the data directory of a stopped broker, and lists the quarantined data of a running broker', async () => {
  await using brokers = await BrokerProcesses.start(1);
  const post = (path: string, body: object) => fetch(brokers.url(1, path), { method: 'POST', body: JSON.stringify(body) });
  await post('/create-topic', { topic: 'orders', partitions: 1 });
  for (const message of ['a', 'b']) await post('/produce', { topic: 'orders', partition: 0, message });
  const data = [`--data=${brokers.dataDirectoryOf(1)}`, `--port=${brokers.port(1)}`];
  const segment = `${brokers.dataDirectoryOf(1)}/orders-0/00000000000000000000.log`;
  expect(await doctor(...data)).toEqual({ code: 1, problems: [expect.stringContaining(`is in use by process ${brokers.pid(1)}`)] });
  await brokers.kill(1, 'SIGTERM');
  expect(await doctor(...data)).toEqual({ code: 0, problems: [] });

  // A start after a clean shutdown would not read this batch.
  const intact = readFileSync(segment);
  writeFileSync(segment, Buffer.from(intact).fill('x', 62, 64));
  expect(await doctor(...data)).toEqual({ code: 1, problems: [expect.stringMatching(/^fail .* is corrupt at offset 0/)] });

  writeFileSync(segment, intact);
  appendFileSync(segment, 'half a batch');
  brokers.startBroker(1);
  await brokers.waitUntilReady();
  expect((await doctor('-b', brokers.bootstrap)).problems).toEqual([
    expect.stringMatching(/^note .*orders-0\.\w+-stray \(12 B/),
    expect.stringMatching(/^warn .*may have lost acknowledged records: orders-0 \(.* ends at offset \d+/),
  ]);
  const readVerdict = async () => (await fetch(brokers.url(1, '/readyz'))).json();
  expect(await readVerdict()).toMatchObject({ health: 'warn', trouble: null, problems: [{ kind: 'possible-loss' }] });
  expect(await (await fetch(brokers.url(1, '/metrics'))).text()).toMatch(/^kafkalite_set_aside_bytes_total\S* 12$/m);

  const stray = readdirSync(brokers.dataDirectoryOf(1)).find((name) => name.endsWith('-stray'));
  rmSync(`${brokers.dataDirectoryOf(1)}/${stray}`, { recursive: true });
  await expect.poll(readVerdict, { timeout: 30_000 }).toMatchObject({ health: 'ok' });
  expect((await doctor('-b', brokers.bootstrap)).problems).toEqual([]);
});

test('doctor and cluster status warn that the first broker was started without --peers, until it restarts with the flag', async () => {
  const args = ['--peers='];
  await using brokers = await BrokerProcesses.prepare(2, { args });
  const run = async (...command: string[]) => {
    const { output, errors } = await runInProcess([...command, '-b', `localhost:${brokers.port(2)}`]);
    return output + errors;
  };
  brokers.startBroker(1);
  // From now on, brokers start with their peers.
  args.pop();
  brokers.startBroker(2);
  await brokers.waitUntilReady();
  const warning = new RegExp(`broker 1 was started without --peers.*Add --peers=localhost:${brokers.port(2)} `, 'is');
  expect(await run('doctor')).toMatch(warning);
  expect(await run('cluster', 'status')).toMatch(warning);

  await brokers.kill(1, 'SIGTERM');
  brokers.startBroker(1);
  await brokers.waitUntilReady();

  expect(await run('doctor')).not.toContain('--peers');
});

test.runIf(process.platform === 'linux')('a broker that gets EIO for meta.properties reports a failed disk', async () => {
  const directory = temporaryDirectory();
  onTestFinished(() => rmSync(directory, { recursive: true }));
  // Reading the start of this file fails with EIO.
  symlinkSync('/proc/self/mem', `${directory}/meta.properties`);
  const [port] = await freePorts(1);

  const broker = runCommand(['broker', '--id=1', `--port=${port}`, `--data=${directory}`]);

  expect(await broker.ended).toBe(2);
  expect(broker.errors).toContain('meta.properties: I/O error (EIO). The disk has failed.');
});

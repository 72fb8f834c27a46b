import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { isShownOutput, parseConsoleBlock } from '../support/console-block.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { freePorts } from '../support/ports.ts';
import { http, runCommand, temporaryDirectory } from './cluster.ts';

const [restoreAll, upAll, restoreFirst, restoreIfEmpty] = codeBlocksOf('docs/operating/restore.md')
  .filter(({ note }) => note === 'run by test/end-to-end/restore.slow.test.ts')
  .map(({ code }) => code.trim()) as [string, string, string, string];

test('the documented commands restore a lost cluster in three ways: as one broker, with `up`, and on separate servers', {
  timeout: 120_000,
}, async () => {
  const [cwd, bucket] = [temporaryDirectory(), temporaryDirectory()];
  const programs: Program[] = [];
  onTestFinished(async () => {
    for (const program of programs) program.signal('SIGTERM');
    await Promise.all(programs.map(({ ended }) => ended));
    for (const directory of [cwd, bucket]) rmSync(directory, { recursive: true });
  });
  const ports = await freePorts(3);
  const run = (line: string, ...more: string[]) => {
    const own = line.replace('s3://backups/kafka', pathToFileURL(bucket).href).replace('--port=8080', `--port=${ports[0]}`);
    programs.push(
      runCommand([...own.replaceAll("'", '').split(' ').slice(1), ...more], { cwd, env: { KAFKA_LITE_NEW_PASSWORD: 'secret-one' } }),
    );
    return programs.at(-1)!;
  };
  const finish = async (program: Program) => {
    expect(await program.ended, program.errors).toBe(0);
    return program.output;
  };
  const stopAndLose = async (program: Program) => {
    program.signal('SIGTERM');
    await finish(program);
    rmSync(join(cwd, 'kafka-lite-data'), { recursive: true });
  };
  const url = `http://localhost:${ports[0]}`;

  const first = run(restoreIfEmpty);
  await first.until('running on');
  expect(first.errors).toContain('has no backup yet, so the cluster starts empty');
  await http('POST', `${url}/v1/topics`, '{"name":"orders","partitions":1}');
  await http('POST', `${url}/v1/topics/orders/records`, 'paid');
  const register = async (subject: string, type: string) => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ schema: `"${type}"` }) };
    return (await fetch(`${url}/subjects/${subject}/versions`, request)).json();
  };
  expect(await register('orders-value', 'string')).toEqual(expect.objectContaining({ id: 1 }));
  await finish(run(`kafka-lite-cluster user add alice -b localhost:${ports[0]}`));
  await stopAndLose(first);

  const second = run(restoreIfEmpty.replace('--id=1', '--id=7'));
  await second.until('running on');
  expect((await http('GET', `${url}/v1/topics/orders/records`)).body).toContain('paid');
  expect(await register('orders-key', 'long')).toEqual(expect.objectContaining({ id: 2 }));
  expect(await (await fetch(`${url}/schemas/ids/1`)).json()).toMatchObject({ schema: '"string"' });
  await stopAndLose(second);

  const [{ command, prints }] = parseConsoleBlock(restoreAll) as [{ command: string; prints: string }];
  const restoring = run(command);
  expect(await finish(restoring)).toMatch(/Restored 1 topic .* up --count=3 \S+ --secure /s);
  const terminal = (restoring.errors + restoring.output).replaceAll(pathToFileURL(bucket).href, 's3://backups/kafka');
  expect(isShownOutput(terminal, prints), terminal).toBe(true);
  const secure = run(upAll, `--port=${ports[0]}`, '--secure');
  await secure.until('3 brokers are ready', { timeoutMs: 60_000 });
  const settings = '--command-config=kafka-lite-data/1/security/client.properties';
  expect(await finish(run(`kafka-lite-cluster consume orders --exit ${settings}`))).toContain('paid');
  expect(await finish(run(`kafka-lite-cluster user list ${settings}`))).toContain('alice');
  await stopAndLose(secure);

  const printed = await finish(run(restoreFirst.replace('/var/lib/kafka-lite-cluster', 'server-1')));
  const others = printed.match(/\S*kafka-lite-cluster restore .*/g)!;
  await Promise.all(others.map((line, index) => finish(run(line.replace('server-1', `server-${index + 2}`)))));
  const peers = `--peers=${ports.map((port) => `localhost:${port}`).join()}`;
  const start = (id: number, ...flags: string[]) =>
    run(`kafka-lite-cluster broker --id=${id} --port=${ports[id - 1]} --data=server-${id}`, peers, ...flags);
  const open = start(1);
  expect([await open.ended, open.errors]).toEqual([2, expect.stringContaining('is from a secure cluster')]);
  for (const id of [1, 2, 3]) start(id, '--insecure');
  const read = async () => (await http('GET', `http://localhost:${ports[2]}/v1/topics/orders/records`)).body;
  await expect.poll(read, { timeout: 60_000, interval: 250 }).toContain('paid');
});

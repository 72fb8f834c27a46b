import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { explainConnections } from '#cli/broker/first-start.ts';
import { mainFile, type Program } from '#cli/testing.ts';
import { applyExport, isShownOutput, runConsoleBlock } from '../support/console-block.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { freePorts } from '../support/ports.ts';
import { runSuccessfully } from '../support/processes.ts';
import { runCommand, temporaryDirectory } from './cluster.ts';

const page = 'docs/operating/security.md';
const directory = temporaryDirectory();
let broker: Program | undefined;
afterAll(async () => {
  broker?.signal('SIGKILL');
  await broker?.ended;
  rmSync(directory, { recursive: true, force: true });
});

test('the guide to a secure cluster works as described', { timeout: 90_000 }, async () => {
  const port = (await freePorts(1))[0]!;
  const here = (code: string) => code.replaceAll('9092', String(port)).replace(' --listen=0.0.0.0', '');
  const blocks = codeBlocksOf(page);
  const [greeting, addUser, connect, rotate, finishRotation] = blocks
    .filter(({ note }) => note === 'run by test/end-to-end/security-guide.slow.test.ts')
    .map(({ code }) => here(code).trim());
  const findBlock = (beginning: string) => here(blocks.find(({ code }) => code.startsWith(beginning))!.code).trim();
  const bin = join(directory, 'bin');
  mkdirSync(bin);
  writeFileSync(join(bin, 'kafka-lite-cluster'), `#!/bin/sh\nexec "${process.execPath}" "${mainFile}" "$@"\n`);
  chmodSync(join(bin, 'kafka-lite-cluster'), 0o755);
  writeFileSync(join(directory, 'alice.properties'), findBlock('bootstrap.servers='));
  const env: Record<string, string> = { PATH: `${bin}${delimiter}${process.env['PATH']}`, KAFKA_LITE_NEW_PASSWORD: 'secret' };
  const bash = (script: string) =>
    runSuccessfully('bash', ['-e', '-c', script], { cwd: directory, env: { ...process.env, ...env }, timeoutMs: 60_000 });
  const type = async (command: string) => (applyExport(command, env) ? '' : bash(`${command.replace('curl ', 'curl -s ')} 2>&1`));

  broker = runCommand(findBlock('kafka-lite-cluster broker').split(' ').slice(1), { cwd: directory });
  await broker.until('Broker 1 running');

  // The broker prints the password only on a terminal.
  const security = './kafka-lite-data/1/security';
  expect(broker.errors).toContain(`${security}/client.properties`);
  const printed = explainConnections({
    broker: { host: 'localhost', port },
    credentials: { user: 'admin', password: 'secret' },
    settingsPath: `${security}/client.properties`,
    caPath: `${security}/ca.pem`,
    keyPath: `${security}/ca-key.pem`,
  });
  expect(isShownOutput(printed, `...\n${greeting}\n...`), printed).toBe(true);
  await runConsoleBlock(addUser!, type);
  await runConsoleBlock(connect!, type);
  expect(await bash(rotate!)).toContain('Give kafka-lite-ca.pem to all clients');
  expect(await bash(finishRotation!)).toContain('The rotation is finished');
  await runConsoleBlock(connect!, type);
  expect(await bash('kafka-lite-cluster consume orders --exit --command-config=alice.properties')).toBe('paid\npaid\n');
});

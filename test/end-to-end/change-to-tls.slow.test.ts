import { rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { freePorts } from '../support/ports.ts';
import { eventually, runCommand, temporaryDirectory } from './cluster.ts';

const directory = temporaryDirectory();
const brokers = new Map<number, Program>();
const programs: Program[] = [];

afterAll(async () => {
  for (const program of programs) program.signal('SIGKILL');
  for (const program of programs) await program.ended;
  rmSync(directory, { recursive: true, force: true });
});

function start(...args: readonly string[]): Program {
  const program = runCommand(args, { cwd: directory });
  programs.push(program);
  return program;
}

async function run(...args: string[]): Promise<string> {
  const program = start(...args);
  expect(await program.ended, program.errors).toBe(0);
  return program.output.trim();
}

async function produce(text: string, ...login: string[]): Promise<void> {
  const program = start('produce', 'orders', '--partition=0', ...login);
  program.type(`${text}\n`);
  program.endInput();
  expect(await program.ended, program.errors).toBe(0);
}

/** Reads /readyz, with TLS if the broker requires it. */
function readiness(port: number): Promise<string> {
  const get = (client: typeof http | typeof https, protocol: string) =>
    new Promise<string>((resolve, reject) => {
      const request = client.get(`${protocol}://localhost:${port}/readyz`, { rejectUnauthorized: false }, (response) => {
        let body = '';
        response.on('data', (chunk) => (body += chunk)).on('end', () => resolve(body));
      });
      request.on('error', reject);
    });
  return get(https, 'https').catch(() => get(http, 'http').catch((error: Error) => error.message));
}

test('a running cluster changes to TLS and logins with two rolling restarts, without losing records', { timeout: 280_000 }, async () => {
  const ports = await freePorts(3);
  const servers = ports.map((port) => `localhost:${port}`).join(',');
  const open = `--bootstrap-server=${servers}`;
  const login = `--command-config=${join(directory, 'kafka-lite-data/1/security/client.properties')}`;
  const isWhole = (port: number) =>
    eventually(
      () => readiness(port),
      (body) => body.includes('"trouble":null') && body.includes('"partitionsUnderReplicated":0'),
      60_000,
    );
  const restart = async (id: number, ...security: string[]) => {
    brokers.get(id)?.signal('SIGTERM');
    await brokers.get(id)?.ended;
    brokers.set(id, start('broker', `--id=${id}`, `--port=${ports[id - 1]}`, `--peers=${servers}`, ...security));
    await brokers.get(id)!.until(`Broker ${id} running`);
  };
  for (const id of [1, 2, 3]) await restart(id);
  for (const port of ports) await isWhole(port);
  await run('topic', 'create', 'orders', '--replication-factor=3', open);
  await produce('open', open);

  await restart(1, '--secure', '--insecure');
  await isWhole(ports[0]!);
  for (const id of [2, 3]) {
    await restart(id, `--join=${await run('join-token', '--data=kafka-lite-data/1')}`, '--insecure');
    await isWhole(ports[id - 1]!);
  }
  await produce('without a login', open);
  await produce('with a login', login);

  for (const id of [1, 2, 3]) {
    await restart(id);
    await isWhole(ports[id - 1]!);
  }

  const unauthenticated = start('topic', 'list', open);
  expect(await unauthenticated.ended).not.toBe(0);
  await produce('secure', login);
  expect(await run('consume', 'orders', '--exit', login)).toBe('open\nwithout a login\nwith a login\nsecure');
});

import { exec, execFile, execFileSync, execSync, fork, spawn, spawnSync } from 'node:child_process';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import { connect as connectWithTls } from 'node:tls';
import { expect, test } from 'vitest';
import { rethrowRejection } from './unit-guard.ts';

const fix = 'name the file *.integration.test.ts';

test.each(
  Object.entries({
    'a TCP server': () => createServer().listen(0, '127.0.0.1'),
    'an HTTP server': () => createHttpServer().listen(0, '127.0.0.1'),
    'a TCP connection': () => connect(1, '127.0.0.1'),
    'a TLS connection': () => connectWithTls(1, '127.0.0.1'),
    spawn: () => spawn('true'),
    fork: () => fork('missing.js'),
    exec: () => exec('true'),
    execFile: () => execFile('true'),
    spawnSync: () => spawnSync('true'),
    execSync: () => execSync('true'),
    execFileSync: () => execFileSync('true'),
  }),
)('the set-up of npm test rejects %s, and names the fix', (_, attempt) => {
  expect(attempt).toThrow(fix);
  expect(rethrowRejection).toThrow(fix);
});

test.fails('a unit test that opens a connection fails, even if it catches the error of the guard', async () => {
  await fetch('http://127.0.0.1:2').catch(() => {});
});

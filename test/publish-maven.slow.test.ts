import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { groupId, mainArtifact } from '../packaging/maven-artifacts.ts';
import { publishModule } from '../packaging/publish-maven.ts';

const version = '1.2.3';
const token = 'user:password';
const artifacts = ['.jar', '.pom', '-sources.jar'].map((suffix) => `group/name/${version}/name-${version}${suffix}`);

let home: string;
const run = (command: string, args: readonly string[], cwd = home) =>
  spawnSync(command, args, { cwd, encoding: 'utf8', env: { ...process.env, GNUPGHOME: home } });

beforeAll(() => {
  home = mkdtempSync(join(tmpdir(), 'kafka-lite-gpg-'));
  const created = run('gpg', ['--batch', '--passphrase=', '--quick-generate-key', 'test@example.org', 'ed25519', 'sign']);
  expect(created.status, 'this test needs gpg').toBe(0);
});
afterAll(() => {
  run('gpgconf', ['--kill', 'gpg-agent']);
  rmSync(home, { recursive: true, force: true });
});

/** Starts a stand-in for the Central Portal. @param states the answers to the requests for the status of the upload */
async function startPortal(states: string[]) {
  const bundles: Buffer[] = [];
  let isPublished = false;
  const server = createServer(async (request, response) => {
    const body = await buffer(request);
    if (request.headers.authorization !== 'Bearer dXNlcjpwYXNzd29yZA==') return response.writeHead(401).end('{"error":"Invalid token"}');
    switch (`${request.method} ${request.url}`) {
      case `GET /published?namespace=${groupId}&name=${mainArtifact}&version=${version}`:
        return response.end(JSON.stringify({ published: isPublished }));
      case `POST /upload?name=${mainArtifact}-${version}&publishingType=AUTOMATIC`: {
        const form = await new Response(body, { headers: { 'content-type': request.headers['content-type']! } }).formData();
        bundles.push(Buffer.from(await (form.get('bundle') as File).arrayBuffer()));
        return response.writeHead(201).end('deployment-1');
      }
      case 'POST /status?id=deployment-1': {
        const deploymentState = states.shift();
        isPublished = deploymentState === 'PUBLISHING';
        return response.end(JSON.stringify({ deploymentState, errors: deploymentState === 'FAILED' ? { name: ['Unknown key'] } : {} }));
      }
      default:
        return response.writeHead(404).end();
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server[Symbol.asyncDispose]());

  const directory = mkdtempSync(join(home, 'maven-'));
  for (const file of artifacts.flatMap((each) => [each, `${each}.md5`, `${each}.sha1`])) {
    mkdirSync(dirname(join(directory, file)), { recursive: true });
    writeFileSync(join(directory, file), file);
  }
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const publish = (options: { isDryRun?: boolean; version?: string; token?: string } = {}) =>
    publishModule(
      { version, repository: 'owner/name', directory, isDryRun: false, run, log() {}, ...options },
      { url, token: options.token ?? token, pollIntervalMs: 1 },
    );
  return { bundles, publish };
}

test('the bundle for Maven Central has each artifact with its checksums and a valid signature, and nothing else', async () => {
  const { bundles, publish } = await startPortal(['PUBLISHING']);

  await publish();

  const unpacked = mkdtempSync(join(home, 'bundle-'));
  writeFileSync(`${unpacked}.zip`, bundles[0]!);
  run('jar', ['--extract', `--file=${unpacked}.zip`], unpacked);
  const files = globSync('**/*.*', { cwd: unpacked }).filter((path) => !path.endsWith(version));
  expect(files.sort()).toEqual(artifacts.flatMap((file) => [file, `${file}.asc`, `${file}.md5`, `${file}.sha1`]).sort());
  for (const file of artifacts) expect(run('gpg', ['--verify', `${file}.asc`, file], unpacked).status, file).toBe(0);
});

test('a run fails with the reasons if Maven Central refuses the bundle, a second run publishes, and a third uploads nothing', async () => {
  const { bundles, publish } = await startPortal(['PENDING', 'VALIDATING', 'FAILED', 'VALIDATED', 'PUBLISHING']);

  await expect(publish()).rejects.toThrow('Unknown key');
  await publish();
  await publish();

  expect(bundles).toHaveLength(2);
});

test('a dry run needs no token, and uploads nothing', async () => {
  const { bundles, publish } = await startPortal([]);

  await publish({ isDryRun: true, token: '' });

  expect(bundles).toEqual([]);
});

test.each([
  { options: { token: '' }, error: 'MAVEN_CENTRAL_TOKEN is not set' },
  { options: { token: 'user:wrong' }, error: 'status 401 {"error":"Invalid token"}' },
  { options: { version: '2.0.0' }, error: 'no artifacts of version 2.0.0' },
])('a run with $options uploads nothing, and says $error', async ({ options, error }) => {
  const { bundles, publish } = await startPortal([]);

  await expect(publish(options)).rejects.toThrow(error);

  expect(bundles).toEqual([]);
});

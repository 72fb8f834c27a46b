/** Real S3 servers on loopback. `npm run test:install` installs them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { AwsClient } from 'aws4fetch';
import { installationOf } from './installed-program.ts';
import { freePorts } from './ports.ts';
import { collectOutput } from './processes.ts';
import { until } from './until.ts';

const host = '127.0.0.1';
const bucket = 'backups';
const accessKeyId = 'test-key-id';
const secretAccessKey = 'test-secret-access-key';

/** rclone ignores conditional writes. */
export type ObjectServerKind = 'seaweedfs' | 'minio' | 'rclone';

export interface ObjectServer {
  /** `s3://NAME` of an empty bucket. Append `/PREFIX` to share the server among tests. */
  readonly url: string;
  /** The `AWS_` variables with the endpoint and the credentials. */
  readonly environment: Readonly<Record<string, string>>;
  readonly pid: number;
  /** Kills the server, and deletes its data. */
  stop(): Promise<void>;
}

interface Launch {
  readonly program: string;
  /** The first one serves S3. */
  readonly portCount: number;
  args(directory: string, ports: readonly number[]): string[];
  readonly environment?: Readonly<Record<string, string>>;
}

const seaweedPorts = ['s3', 'master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`]);

const launches: Readonly<Record<ObjectServerKind, Launch>> = {
  seaweedfs: {
    program: 'weed',
    portCount: seaweedPorts.length,
    args: (directory, ports) => [
      // `weed mini` would also start an admin server, which listens on all addresses.
      'server',
      '-s3',
      `-dir=${directory}`,
      `-ip=${host}`,
      `-ip.bind=${host}`,
      ...seaweedPorts.map((flag, index) => `-${flag}=${ports[index]}`),
      `-filer.localSocket=${directory}/filer.sock`,
      `-s3.localSocket=${directory}/s3.sock`,
      '-s3.port.iceberg=0',
      '-volume.max=100',
      '-master.telemetry=false',
      '-master.volumeSizeLimitMB=1024',
    ],
    environment: { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey },
  },
  minio: {
    program: 'minio',
    portCount: 1,
    args: (directory, [port]) => ['server', '--quiet', `--address=${host}:${port}`, directory],
    environment: { MINIO_ROOT_USER: accessKeyId, MINIO_ROOT_PASSWORD: secretAccessKey, MINIO_BROWSER: 'off', MINIO_UPDATE: 'off' },
  },
  rclone: {
    program: 'rclone',
    portCount: 1,
    args: (directory, [port]) => ['serve', 's3', `--addr=${host}:${port}`, `--auth-key=${accessKeyId},${secretAccessKey}`, directory],
  },
};

/** Starts a server, and waits until it stores objects. */
export async function startObjectServer(kind: ObjectServerKind): Promise<ObjectServer> {
  const { program, portCount, args, environment } = launches[kind];
  const ports = await freePorts(portCount);
  const home = mkdtempSync(join(tmpdir(), `${kind}-`));
  const directory = join(home, 'data');
  mkdirSync(directory);
  const path = [join(installationOf(program), 'bin'), process.env['PATH']].join(delimiter);
  const child = spawn(program, args(directory, ports), { cwd: home, env: { ...environment, PATH: path, HOME: home } });
  const outputs = [collectOutput(child, 'stdout'), collectOutput(child, 'stderr')];
  let failure: unknown;
  const ended = once(child, 'close').then(
    () => (failure = 'it has exited'),
    (error: unknown) => (failure = `${error}. Run npm run test:install`),
  );
  const kill = () => child.kill('SIGKILL');
  process.on('exit', kill);
  const stop = async () => {
    process.off('exit', kill);
    kill();
    await ended;
    rmSync(home, { recursive: true, force: true });
    // SeaweedFS has no flag for the place of these sockets.
    for (const socket of globSync(ports.map((port) => `/tmp/seaweedfs-*-grpc-${port}.sock`))) rmSync(socket);
  };
  const endpoint = `http://${host}:${ports[0]}`;
  const details = () => `${program} does not store objects: ${failure ?? ''}\n${outputs.map((output) => output().slice(-3000)).join('\n')}`;
  try {
    await until(async () => failure !== undefined || (await createBucket(endpoint)), { forMs: 90_000, details });
    if (failure !== undefined) throw new Error(details());
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    url: `s3://${bucket}`,
    environment: {
      AWS_ENDPOINT_URL_S3: endpoint,
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    },
    pid: child.pid!,
    stop,
  };
}

/** Also writes twice, because the second write waits until a new SeaweedFS is 15 s old. @returns false if the server is not ready */
async function createBucket(endpoint: string): Promise<boolean> {
  const client = new AwsClient({ accessKeyId, secretAccessKey, service: 's3', region: 'us-east-1', retries: 0 });
  const send = async (method: string, path: string, body?: string) => {
    const response = await client.fetch(`${endpoint}/${bucket}${path}`, { method, body, signal: AbortSignal.timeout(20_000) });
    await response.arrayBuffer();
    return response.ok;
  };
  try {
    await send('PUT', '');
    return (await send('PUT', '/ready', 'one')) && (await send('PUT', '/ready', 'two')) && (await send('DELETE', '/ready'));
  } catch {
    return false;
  }
}

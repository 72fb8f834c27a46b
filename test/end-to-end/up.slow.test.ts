import { spawnSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { mainFile, Program } from '#cli/testing.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { freePorts, isFree } from '../support/ports.ts';
import { expandNpmCommand } from '../support/shown-commands.ts';
import { eventually, http, runCommand, temporaryDirectory } from './cluster.ts';

const root = join(import.meta.dirname, '..', '..');
const programs: Program[] = [];
const directories: string[] = [];

afterEach(async () => {
  for (const program of programs.splice(0)) {
    program.signal('SIGKILL');
    await program.ended;
  }
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});

function up(directory: string, port: number, ...flags: string[]): Program {
  const program = runCommand(['up', `--port=${port}`, ...flags], { cwd: directory });
  programs.push(program);
  return program;
}

function newDirectory(): string {
  const directory = temporaryDirectory();
  directories.push(directory);
  return directory;
}

const get = (port: number, path: string) => http('GET', `http://localhost:${port}${path}`);
const post = (port: number, path: string, body: object) => http('POST', `http://localhost:${port}${path}`, JSON.stringify(body));

async function stopped(program: Program): Promise<number | NodeJS.Signals> {
  program.signal('SIGINT');
  return program.ended;
}

test('npm start runs three brokers, prints when they are ready, and stops them on Ctrl-C', async () => {
  const [port] = (await freePorts(3)) as [number];
  const path = `${join(root, 'node_modules', '.bin')}${delimiter}${process.env['PATH']}`;
  const start = `exec ${expandNpmCommand('npm start')} --port=${port} --data=${newDirectory()}`;
  const program = new Program('bash', ['-c', start], { cwd: root, env: { PATH: path } });
  programs.push(program);

  await program.until('3 brokers are ready.');
  await program.until(`localhost:${port},localhost:${port + 1},localhost:${port + 2}`);
  expect(program.errors).not.toContain('running on');
  expect((await post(port, '/create-topic', { topic: 'test', partitions: 3 })).status).toBe(200);
  expect((await post(port + 2, '/produce', { topic: 'test', partition: 1, message: 'Hello' })).body).toBe('{"offset":0}');

  expect(await stopped(program)).toBe(0);
  for (const taken of [port, port + 1, port + 2]) expect(await isFree(taken)).toBe(true);
});

test('`up` with existing data keeps all records, even with more brokers and other ports', async () => {
  const directory = newDirectory();
  const [port] = (await freePorts(5)) as [number];
  const first = up(directory, 0, '--count=3', '--json');
  await first.until('\n');
  const response = JSON.parse(first.output) as { http: string };
  const free = Number(new URL(response.http).port);
  const [shown] = codeBlocksOf('docs/operating/command-line.md').filter(({ language }) => language === 'json');
  expect(first.output).toBe(shown!.code.replaceAll(/808([0-2])/g, (_, digit: string) => String(free + Number(digit))));
  await post(free, '/create-topic', { topic: 'test', partitions: 3 });
  await post(free, '/produce', { topic: 'test', partition: 2, message: 'kept' });
  await stopped(first);

  const second = up(directory, port, '--count=5', '--json');
  await second.until('\n');

  expect((await get(port + 4, '/consume?topic=test&partition=2&offset=0')).body).toBe('{"offset":0,"message":"kept"}');
  expect((await post(port + 3, '/create-topic', { topic: 'wide', partitions: 5 })).status).toBe(200);
  expect((await get(port, '/metadata')).body).toContain(`{"partition":4,"broker":"localhost:${port + 4}"}`);
  expect(await stopped(second)).toBe(0);
});

test('`up` starts a cluster whose broker 1 is retired; after the retirement is cancelled, the cluster can shrink to broker 1', async () => {
  const directory = newDirectory();
  const [port] = (await freePorts(2)) as [number];
  const start = async (count: number) => {
    const program = up(directory, port, `--count=${count}`, '--json');
    await program.until('\n');
    return program;
  };
  const command = async (...args: string[]) => {
    const program = runCommand([...args, `--bootstrap-server=localhost:${port}`]);
    expect(await program.ended, program.errors).toBe(0);
    return program.output;
  };
  const first = await start(2);
  await command('cluster', 'retire', '1');
  expect(await stopped(first)).toBe(0);

  const second = await start(2);
  expect(JSON.parse(second.output)).toMatchObject({ bootstrapServers: `localhost:${port + 1}` });
  await second.untilError('Broker 1 is retired, and stays outside the cluster.');
  await command('cluster', 'retire', '1', '--cancel');
  await eventually(
    () => command('cluster', 'status'),
    (output) => output.includes('2 of 2 brokers running'),
  );
  await command('cluster', 'retire', '2');
  expect(await stopped(second)).toBe(0);

  await start(1);
  await command('topic', 'create', 'alone');
});

test('`up --memory` warns that no data is kept, and writes no files', async () => {
  const directory = newDirectory();
  const [port] = (await freePorts(1)) as [number];
  const program = up(directory, port, '--count=1', '--memory');

  await program.until('ALL DATA IS LOST');
  await post(port, '/create-topic', { topic: 'test', partitions: 1 });
  expect((await post(port, '/produce', { topic: 'test', partition: 0, message: 'x' })).body).toBe('{"offset":0}');
  program.signal('SIGTERM');
  expect(await program.ended).toBe(0);
  const again = up(directory, port, '--count=1', '--memory', '--advertise=127.0.0.1');

  await again.until('1 broker is ready.');
  expect((await get(port, '/list-topics')).body).toBe('{"topics":[]}');

  // The metadata must contain the address that was set with --advertise.
  await post(port, '/create-topic', { topic: 'test', partitions: 1 });
  expect((await get(port, '/metadata')).body).toContain(`"127.0.0.1:${port}"`);
});

test('`up` restarts a broker that was killed', async () => {
  const [port] = (await freePorts(1)) as [number];
  const program = up(newDirectory(), port, '--count=1');
  await program.until('is ready.');
  await post(port, '/create-topic', { topic: 'test', partitions: 1 });

  killBrokers(program);
  await program.untilError('Broker 1 crashed (SIGKILL). Restarting it in 0.5 s.');
  await program.untilError(`Broker 1 running on :${port}\n`);

  const reply = await eventually(
    () => post(port, '/produce', { topic: 'test', partition: 0, message: 'x' }).catch(() => undefined),
    (seen) => seen?.status === 200,
  );
  expect(reply?.body).toBe('{"offset":0}');
});

test('all brokers stop when the `up` command that started them is killed', async () => {
  const [port] = (await freePorts(2)) as [number];
  const program = up(newDirectory(), port, '--count=2');
  await program.until('are ready.');

  program.signal('SIGKILL');
  await program.ended;

  await eventually(
    () => Promise.all([isFree(port), isFree(port + 1)]),
    (free) => free.every((isIt) => isIt),
  );
});

test('if a port is in use, `up` prints an error that explains what to do, and starts no broker', async () => {
  const [port] = (await freePorts(3)) as [number];
  const other = createServer().listen(port + 1, '127.0.0.1');
  const program = up(newDirectory(), port, '--count=3');

  expect(await program.ended).toBe(1);
  other.close();
  expect(program.errors).toContain(`broker 2 cannot use port ${port + 1}: already in use.`);
  expect(program.errors).toMatch(/use other ports: kafka-lite-cluster up --count=3 --port=\d+\n/);
  expect(await isFree(port)).toBe(true);
});

test('if a port is in use, `npm start` suggests a complete, working command with free ports', async () => {
  const [port] = (await freePorts(3)) as [number];
  const others = [port, port + 101].map((taken) =>
    createServer()
      .on('error', () => {})
      .listen(taken, '127.0.0.1'),
  );
  const shell = (command: string) => programs[programs.push(new Program('bash', ['-c', `exec ${command}`], { cwd: root })) - 1]!;
  const first = shell(`npm start -- --count=2 --port ${port} --memory`);
  expect(await first.ended).toBe(1);

  await shell(/use other ports: (\.\/kafka-lite-cluster up .*--memory.*)/.exec(first.errors)![1]!).until('2 brokers are ready.');

  for (const other of others) other.close();
});

test('in a clone without installed dependencies, `npm start` still reports that the Node version is too old', async () => {
  const clone = newDirectory();
  for (const name of ['package.json', 'kafka-lite-cluster']) cpSync(join(root, name), join(clone, name));
  const pretend = `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'20.0.0'})`;
  const program = new Program('bash', ['-c', expandNpmCommand('npm start')], { cwd: clone, env: { NODE_OPTIONS: pretend } });

  expect(await program.ended).toBe(2);
  expect(program.errors).toContain('needs Node 26 or later');
});

test('if brokers start slowly, `up` names those that are not ready, and prints no warnings about --peers', async () => {
  const [port] = (await freePorts(3)) as [number];
  const directory = newDirectory();
  const hang = join(directory, 'hang.mjs');
  writeFileSync(
    hang,
    `if (/--id=[23]/.test(process.argv.join())) await new Promise((resolve) => process.on('message', () => process.exit()));`,
  );
  const args = ['up', '--detach', `--port=${port}`, '--timeout=12s'];
  const program = runCommand(args, { cwd: directory, env: { NODE_OPTIONS: `--import=${hang}` } });

  expect(await program.ended).toBe(4);
  expect(program.errors).toContain('Broker 2 is not ready yet: still starting');
  expect(program.errors).not.toMatch(/--peers|this broker is not ready/);
});

test('a second `up` with the same data fails immediately, and names the process that uses the data', async () => {
  const directory = newDirectory();
  const [port, otherPort] = (await freePorts(2)) as [number, number];
  await up(directory, port, '--count=1').until('is ready.');
  const second = up(directory, otherPort, '--count=1');

  expect(await second.ended).toBe(2);
  expect(second.errors).toMatch(/Another cluster is running with the data in \.\/kafka-lite-data: .* in use by process \d+/);
  expect(second.errors).not.toContain('Broker 1');
});

test('`up` with an unknown host in --listen reports the host, not the port', async () => {
  const [port] = (await freePorts(1)) as [number];
  const program = up(newDirectory(), port, '--count=1', '--listen=host.invalid', '--insecure');

  expect(await program.ended).toBe(1);
  expect(program.errors).toContain('--listen=host.invalid: ');
  expect(program.errors).not.toContain('Stop the other process');
});

/** Whether a broker responds within half a second. */
function respondsOn(port: number): Promise<boolean> {
  return fetch(`http://localhost:${port}/healthz`, { headers: { connection: 'close' }, signal: AbortSignal.timeout(500) }).then(
    ({ ok }) => ok,
    () => false,
  );
}

function childrenOf(program: Program): number[] {
  const { stdout } = spawnSync('ps', ['-o', 'pid=', '--ppid', String(program.process.pid)], { encoding: 'utf8' });
  return (stdout.match(/\d+/g) ?? []).map(Number);
}

/** Kills all brokers that an `up` command has started, with SIGKILL. */
function killBrokers(program: Program): void {
  for (const pid of childrenOf(program)) process.kill(pid, 'SIGKILL');
}

test.each([
  { flag: '--memory', children: 0 },
  { flag: '--data=data', children: 3 },
])(
  '`up $flag` has $children child processes, and each broker can be stopped, paused and isolated over HTTP',
  async ({ flag, children }) => {
    const [port] = (await freePorts(3)) as [number];
    const program = up(newDirectory(), port, flag);
    await program.until('3 brokers are ready.', { timeoutMs: 60_000 });
    expect(childrenOf(program)).toHaveLength(children);
    const change = async (broker: number, faults: object) =>
      expect((await http('PUT', `http://localhost:${port + 2}/v1/faults/${broker}`, JSON.stringify(faults))).status).toBe(200);
    const responds = () => respondsOn(port + 1);

    for (const [fault, end] of [
      [{ state: 'stopped' }, { state: 'running' }],
      [{ state: 'paused' }, { state: 'running' }],
      [{ isolated: true }, { isolated: false }],
      [{ delayMs: 2_000 }, { delayMs: 0 }],
    ] as const) {
      await change(2, fault);
      await eventually(responds, (isUp) => !isUp);
      await change(2, end);
      await eventually(responds, (isUp) => isUp);
    }

    await change(1, { state: 'paused' });
    expect(await stopped(program), program.output + program.errors).toBe(0);
    expect(program.errors).not.toMatch(/crashed|did not stop/);
  },
  120_000,
);

test('brokers of `up --memory` keep their records when a majority is stopped and started again', async () => {
  const [port] = (await freePorts(3)) as [number];
  const program = up(newDirectory(), port, '--memory');
  await program.until('3 brokers are ready.', { timeoutMs: 60_000 });
  const url = `http://localhost:${port}`;
  const post = (path: string, body: object) =>
    fetch(url + path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
  expect((await post('/v1/topics', { name: 'orders', partitions: 3, replicationFactor: 1 })).ok).toBe(true);
  const records = [0, 1, 2].map((partition) => ({ partition, value: `order-${partition}` }));
  expect((await post('/v1/topics/orders/records', records)).ok).toBe(true);

  for (const state of ['stopped', 'running']) {
    for (const id of [2, 3]) await http('PUT', `${url}/v1/faults/${id}`, JSON.stringify({ state }));
    for (const id of [2, 3])
      await eventually(
        () => respondsOn(port + id - 1),
        (isUp) => isUp === (state === 'running'),
      );
  }

  const read = async () => (await http('GET', `${url}/v1/topics/orders/records?from=earliest`)).body;
  await eventually(read, (text) => records.every(({ value }) => text.includes(value)));
}, 120_000);

test.each(['--memory', '--data=data'])(
  'brokers of `up %s` refuse connections before their descriptors run out',
  async (flag) => {
    const [port] = (await freePorts(3)) as [number];
    const command = ['ulimit -n 512 && exec "$@"', 'sh', process.execPath, mainFile, 'up', `--port=${port}`, flag];
    const program = new Program('sh', ['-c', ...command], { cwd: newDirectory() });
    programs.push(program);
    await program.until('3 brokers are ready.', { timeoutMs: 60_000 });
    const metadataRequest = Buffer.from([0, 0, 0, 14, 0, 3, 0, 0, 0, 0, 0, 1, 0xff, 0xff, 0, 0, 0, 0]);
    /** Opens connections until the broker closes one. @returns the number that it has answered */
    const fill = async (brokerPort: number) => {
      for (let count = 0; ; count++) {
        const socket = connect(brokerPort, 'localhost').on('error', () => {});
        onTestFinished(() => void socket.destroy());
        socket.write(metadataRequest);
        if (await new Promise((resolve) => socket.once('data', () => resolve(false)).once('close', () => resolve(true)))) return count;
      }
    };

    for (const id of [1, 2, 3]) expect(await fill(port + id - 1)).toBeGreaterThan(120);

    await program.untilError('ulimit -n');
  },
  120_000,
);

const counts = [1, 2, 3, 4];

test.each(counts.flatMap((first) => counts.map((second) => [first, second] as const)))(
  'after `up --count=%i`, `up --count=%i` serves all records, or refuses with a count that does',
  async (firstCount, secondCount) => {
    const directory = newDirectory();
    const [port] = (await freePorts(4)) as [number];
    const partitions = [0, 1, 2, 3];
    const start = async (count: number | string) => {
      const program = up(directory, port, `--count=${count}`, '--json');
      await Promise.race([program.until('\n').catch(() => program.ended), program.ended]);
      return program;
    };
    const produce = async (partition: number) => (await post(port, '/produce', { topic: 'test', partition, message: 'kept' })).body;
    const first = await start(firstCount);
    await post(port, '/create-topic', { topic: 'test', partitions: partitions.length });
    for (const partition of partitions) expect(await produce(partition)).toBe('{"offset":0}');
    expect(await stopped(first)).toBe(0);

    let second = await start(secondCount);
    if (secondCount < firstCount && second.output === '') {
      expect(await second.ended).toBe(2);
      second = await start(/Use --count=(\d)/.exec(second.errors)![1]!);
    }

    for (const partition of partitions) {
      expect((await get(port, `/consume?topic=test&partition=${partition}&offset=0`)).body, second.errors).toContain('kept');
      expect(await produce(partition), second.errors).toBe('{"offset":1}');
    }
    expect(await stopped(second)).toBe(0);
  },
);

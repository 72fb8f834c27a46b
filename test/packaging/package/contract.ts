import { Program } from '#cli/testing.ts';
import { type HttpResponse, http } from '../../end-to-end/cluster.ts';
import { freePorts } from '../../support/ports.ts';

/** The documented responses of the HTTP API, in the order of the requests of {@link runContract}. */
export function expectedResponses(port: number): Record<string, HttpResponse> {
  const owners = [0, 1, 2].map((partition) => `{"partition":${partition},"broker":"localhost:${port + partition}"}`);
  return {
    'create-topic': { status: 200, body: '{"status":"created"}' },
    'create-topic again': { status: 409, body: anyErrorBody },
    'list-topics': { status: 200, body: '{"topics":["test"]}' },
    metadata: { status: 200, body: `{"topic_partitions":{"test":[${owners.join(',')}]}}` },
    produce: { status: 200, body: '{"offset":0}' },
    consume: { status: 200, body: '{"offset":0,"message":"Hello"}' },
    'consume past the end': { status: 204, body: '' },
    producer: { status: 0, body: 'offset: 1' },
    consumer: { status: 0, body: '[Offset 1] Hello World' },
    stop: { status: 0, body: '' },
    stderr: { status: 0, body: '' },
  };
}

/** Removes the log and the progress that brokers and `up` write to stderr on purpose. A slow machine gets more of them. */
export function withoutOwnNotices(stderr: string): string {
  return stderr.replaceAll(/^(\{"level":"(info|warn)"|Broker \d is not ready yet|Stopping all brokers).*\n/gm, '');
}

/** Placeholder for the text of an error message, which may change. */
const anyErrorBody = '(a sentence)';

/**
 * Runs the documented examples: starts three brokers with `up`, sends HTTP requests to them in turn, and runs both interactive clients.
 * @param command the command to run instead of `kafka-lite-cluster`
 */
export async function runContract(
  command: readonly [string, ...string[]],
  options: { cwd: string; env?: NodeJS.ProcessEnv },
): Promise<{ port: number; responses: Record<string, HttpResponse> }> {
  const [port] = (await freePorts(3)) as [number];
  const [file, ...first] = command;
  const run = (...args: string[]) => new Program(file, [...first, ...args], options);
  const url = (broker: number) => `http://localhost:${port + broker}`;
  const up = run('up', '--count=3', `--port=${port}`);
  try {
    await up.until('3 brokers are ready.', { timeoutMs: 60_000 });
    const topic = '{"topic":"test","partitions":3}';
    const responses: Record<string, HttpResponse> = {
      'create-topic': await http('POST', `${url(0)}/create-topic`, topic),
      'create-topic again': { ...(await http('POST', `${url(1)}/create-topic`, topic)), body: anyErrorBody },
      'list-topics': await http('GET', `${url(1)}/list-topics`),
      metadata: await http('GET', `${url(2)}/metadata`),
      produce: await http('POST', `${url(0)}/produce`, '{"topic":"test","partition":1,"message":"Hello"}'),
      consume: await http('GET', `${url(0)}/consume?topic=test&partition=1&offset=0`),
      'consume past the end': await http('GET', `${url(2)}/consume?topic=test&partition=1&offset=1`),
    };
    const producer = run('producer', `--meta=localhost:${port}`);
    producer.type('test\n1\nHello World\nexit\n');
    responses['producer'] = {
      status: Number(await producer.ended),
      body: producer.output.split('\n').find((line) => line.includes('offset: 1')) ?? '',
    };
    responses['producer'].body = responses['producer'].body.replace('> ', '');
    const consumer = run('consumer', `--meta=localhost:${port}`);
    consumer.type('test\n1\n');
    await consumer.until('[Offset 1] Hello World');
    consumer.signal('SIGINT');
    await consumer.ended;
    responses['consumer'] = { status: 0, body: '[Offset 1] Hello World' };
    up.signal('SIGINT');
    responses['stop'] = { status: Number(await up.ended), body: '' };
    responses['stderr'] = { status: 0, body: withoutOwnNotices(up.errors) + producer.errors + consumer.errors };
    return { port, responses };
  } finally {
    up.signal('SIGKILL');
  }
}

import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createHttpListener, type HttpListener } from '#http';
import { FakeBackend } from '#http/testing.ts';
import { NetworkError, NodeClock, silentLogger } from '#platform';
import { buildRecordBatch } from '#protocol';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import { type Program, runMain, runMainInTerminal } from '../testing.ts';

let backend: FakeBackend;
let listener: HttpListener;
let server: Server;
let port: number;
const openSockets = new Set<Socket>();
const startedPrograms: Program[] = [];

beforeEach(async () => {
  backend = new FakeBackend();
  listener = createHttpListener({
    backend,
    clock: new NodeClock(),
    log: silentLogger,
    readyWaitMs: 10,
    retryTimeouts: { leaderMs: 100, outcomeMs: 300 },
  });
  openSockets.clear();
  server = createServer((socket) => {
    openSockets.add(socket);
    listener.handle(socket);
  }).listen(0, 'localhost');
  await once(server, 'listening');
  port = (server.address() as AddressInfo).port;
  backend.ports = [port, port, port];
  backend.addTopic('test', 3);
});

afterEach(async () => {
  for (const program of startedPrograms.splice(0)) {
    program.signal('SIGKILL');
    await program.ended;
  }
  server.close();
  await listener.close({ graceMs: 0 });
});

function startClient(command: 'producer' | 'consumer', run: typeof runMain | typeof runMainInTerminal = runMain): Program {
  const program = run([command, `--meta=localhost:${port}`]);
  startedPrograms.push(program);
  return program;
}

function appendMessages(...messages: (string | null)[]): void {
  backend.append(
    'id-of-test',
    1,
    buildRecordBatch({ records: messages.map((text) => ({ value: text === null ? null : Buffer.from(text) })) }),
  );
}

function recordsInRequest({ topicData }: ProduceRequest): Buffer {
  return topicData[0]!.partitionData[0]!.records!;
}

const partitionList = () => `Partitions:\n${[0, 1, 2].map((partition) => `  ${partition} on localhost:${port}\n`).join('')}`;

describe('interactive producer', () => {
  test('the producer prints all prompts and offsets when it reads from a pipe', async () => {
    const producer = startClient('producer');
    producer.type('test\n1\nHello World\nAnother message\nexit\n');

    expect(await producer.ended).toBe(0);
    expect(producer.output).toBe(`Enter topic: ${partitionList()}Partition?> Type messages (or 'exit'):\n> offset: 0\n> offset: 1\n> `);
    expect(producer.errors).toBe('');
  });

  test('the producer stops at a line that is not UTF-8, after it has written the earlier lines', async () => {
    const producer = startClient('producer');
    producer.type(Buffer.from('\xef\xbb\xbftest\r\n1\r\nHello\r\nMüller\r\nWorld\r\n', 'latin1'));

    expect(await producer.ended).toBe(2);
    expect(producer.output.match(/offset: \d/g)).toEqual(['offset: 0']);
    expect(producer.errors).toBe('error: stdin:4: the text is not valid UTF-8. Save it with the encoding UTF-8.\n');
  });

  test('the producer prints all prompts and offsets on a terminal', async () => {
    const producer = startClient('producer', runMainInTerminal);
    await producer.until('Enter topic: ');
    producer.type('test\r');
    await producer.until('Partition?> ');
    producer.type('1\r');
    await producer.until('> ', { times: 2 });
    producer.type('Hello World\r');
    await producer.until('offset: 0');
    await producer.until('> ', { times: 3 });
    producer.type('exit\r');

    expect(await producer.ended).toBe(0);
    const screen = producer.output.replaceAll(/\r+\n/g, '\n').replaceAll(/\u001b\[[0-9;?]*[A-Za-z]/g, '');
    expect(screen).toBe(
      `Enter topic: test\n${partitionList()}Partition?> 1\nType messages (or 'exit'):\n> Hello World\noffset: 0\n> exit\n`,
    );
  });

  test('the producer sends the last line and exits with code 0 at the end of its input', async () => {
    const producer = startClient('producer');
    producer.type('test\n1\nthe last line has no end');
    producer.endInput();

    expect(await producer.ended).toBe(0);
    expect(producer.output).toContain('offset: 0');
  });

  test('the producer sends lines unchanged and in order', async () => {
    const lines = ['', ' spaces ', 'tab\tbed', 'grüße 🎉', '"quoted"', ...Array.from({ length: 2_000 }, (_, i) => `line ${i}`)];
    const producer = startClient('producer');
    producer.type(`test\n1\n${lines.join('\n')}\n`);
    producer.endInput();

    expect(await producer.ended).toBe(0);
    const stored = await Promise.all(lines.map((_, i) => listener.inject(`/consume?topic=test&partition=1&offset=${i}`)));
    expect(stored.map((response) => response.json().message)).toEqual(lines);
  });

  test.each([
    { input: 'nope\n', error: 'Topic "nope" does not exist. Existing topics: test.' },
    { input: 'test\n7\n', error: 'Topic "test" has no partition "7". Its partitions are 0 to 2.' },
    { input: 'test\none\n', error: 'no partition "one"' },
  ])('the producer exits with code 3 after invalid input from a pipe: $error', async ({ input, error }) => {
    const producer = startClient('producer');
    producer.type(input);

    expect(await producer.ended).toBe(3);
    expect(producer.errors).toContain(error);
  });

  test('the producer prompts again after invalid input on a terminal', async () => {
    const producer = startClient('producer', runMainInTerminal);
    await producer.until('Enter topic: ');
    producer.type('nope\r');
    await producer.until('Topic "nope" does not exist');
    await producer.until('Enter topic: ', { times: 2 });
    producer.type('test\r');

    await producer.until('Partition?> ');
  });

  test('the producer exits with code 130 on Ctrl-C and on SIGINT', async () => {
    const inTerminal = startClient('producer', runMainInTerminal);
    await inTerminal.until('Enter topic: ');
    inTerminal.type('\u0003');
    const piped = startClient('producer');
    await piped.until('Enter topic: ');
    piped.signal('SIGINT');

    expect(await inTerminal.ended).toBe(130);
    expect(await piped.ended).toBe(130);
    expect(piped.errors).toBe('');
  });

  test('the producer retries while a broker is down, and prints only one message about the retries', async () => {
    let isDown = true;
    backend.intercept = () => {
      if (isDown) throw new NetworkError('ECONNREFUSED', 'refused');
    };
    const producer = startClient('producer');
    producer.type('test\n1\nHello\nexit\n');
    await producer.untilError('Retrying');
    isDown = false;

    expect(await producer.ended).toBe(0);
    expect(producer.output).toContain('offset: 0');
    expect(producer.errors.match(/Retrying/g)).toHaveLength(1);
  });

  test('the producer does not retry a message that may have been written, and exits with code 1', async () => {
    backend.intercept = ({ api, request }) => {
      if (api === 'Produce' && recordsInRequest(request as ProduceRequest).includes('lost?')) throw new NetworkError('ECONNRESET', 'reset');
    };
    const producer = startClient('producer');
    producer.type('test\n1\nlost?\nkept\n');
    producer.endInput();

    expect(await producer.ended).toBe(1);
    expect(producer.errors).toContain('may or may not have been written');
    expect(producer.output).toContain('> > offset: 0');
  });

  test('the producer exits with code 4 and names the address if no broker responds', async () => {
    server.close();
    await listener.close({ graceMs: 0 });
    const producer = startClient('producer');
    producer.type('test\n');

    expect(await producer.ended).toBe(4);
    expect(producer.errors).toContain(
      `--meta=localhost:${port}: localhost:${port} does not respond (ECONNREFUSED). Check that a broker is running at this address.`,
    );
  });

  test('the producer exits with code 4 and prints the reason if the cluster is not ready', async () => {
    backend.ready = false;
    const producer = startClient('producer');
    producer.type('test\n');

    expect(await producer.ended).toBe(4);
    expect(producer.errors).toContain('no controller');
  });
});

describe('interactive consumer', () => {
  test('the consumer prints existing and new messages until it is interrupted', async () => {
    appendMessages('Hello World');
    const consumer = startClient('consumer');
    consumer.type('test\n1\n');
    consumer.endInput();
    await consumer.until('[Offset 0] Hello World\n');
    appendMessages('Another message');
    await consumer.until('[Offset 1] Another message\n');
    consumer.signal('SIGINT');

    expect(await consumer.ended).toBe(130);
    expect(consumer.output).toBe(`Enter topic: ${partitionList()}Partition?> [Offset 0] Hello World\n[Offset 1] Another message\n`);
    expect(consumer.errors).toBe('');
  });

  test('the consumer prints a backlog of 2,500 messages in order, with a few fetches', async () => {
    const messages = Array.from({ length: 2_500 }, (_, index) => (index % 7 === 0 ? null : `größe ${index}`));
    for (let start = 0; start < messages.length; start += 500) appendMessages(...messages.slice(start, start + 500));
    let fetches = 0;
    backend.intercept = ({ api }) => void (api === 'Fetch' && fetches++);
    const consumer = startClient('consumer');

    consumer.type('test\n1\n');
    await consumer.until('[Offset 2499] ');

    expect(consumer.output.match(/\[Offset.*/g)).toEqual(messages.map((text, offset) => `[Offset ${offset}] ${text ?? ''}`));
    expect(fetches).toBeLessThan(100);
  });

  test('the consumer works on a terminal and stops on Ctrl-C', async () => {
    appendMessages('Hello World');
    const consumer = startClient('consumer', runMainInTerminal);
    await consumer.until('Enter topic: ');
    consumer.type('test\r');
    await consumer.until('Partition?> ');
    consumer.type('1\r');
    await consumer.until('[Offset 0] Hello World');
    consumer.type('\u0003');

    expect(await consumer.ended).toBe(130);
  });

  test('the consumer starts at the log start offset and prints a tombstone as an empty message', async () => {
    appendMessages('old', 'old', null, 'kept');
    backend.log('id-of-test', 1).start = 2n;
    const consumer = startClient('consumer');
    consumer.type('test\n1\n');

    await consumer.until('[Offset 2] \n[Offset 3] kept\n');

    expect(consumer.errors).toContain('The log starts at offset 2');
  });

  test('the consumer reports a broker outage, and resumes after the outage', async () => {
    appendMessages('Hello World');
    backend.intercept = () => {
      throw new NetworkError('ECONNREFUSED', 'refused');
    };
    const consumer = startClient('consumer');
    consumer.type('test\n1\n');
    await consumer.untilError('Retrying until test-1 is readable');
    backend.intercept = undefined;

    await consumer.until('[Offset 0] Hello World');
    await consumer.untilError('Resumed reading test-1.');
  });

  test('the consumer exits without an error when its stdout is closed', async () => {
    const consumer = startClient('consumer');
    consumer.type('test\n1\n');
    await consumer.until('Partition?> ');
    consumer.process.stdout!.destroy();
    appendMessages('nobody', 'reads', 'this');

    expect(await consumer.ended).toBe(0);
    expect(consumer.errors).toBe('');
  });

  test('the consumer exits with code 3 when its topic is deleted', async () => {
    const consumer = startClient('consumer');
    consumer.type('test\n1\n');
    await consumer.until('Partition?> ');
    backend.removeTopic('test');

    expect(await consumer.ended).toBe(3);
    expect(consumer.errors).toContain('Topic "test" does not exist');
  });
});

describe('interactive clients after the broker specified with --meta has crashed', () => {
  let other: Server;

  beforeEach(async () => {
    // Start a second broker of the same cluster, and make it the leader of partition 2 in the response to GET /metadata.
    other = createServer((socket) => listener.handle(socket)).listen(0, 'localhost');
    await once(other, 'listening');
    backend.ports = [port, port, (other.address() as AddressInfo).port];
  });
  afterEach(() => {
    other.close();
  });

  /** Simulates kill -9: closes all connections and refuses new ones. */
  async function kill(): Promise<void> {
    server.close();
    for (const socket of openSockets) socket.destroy();
    await once(server, 'close');
    // Wait until the clients have detected the closed connections.
    await new Promise((resolve) => setTimeout(resolve, 200));
  }

  test('the producer reports that the broker specified with --meta is down, and uses another broker', async () => {
    const producer = startClient('producer');
    producer.type('test\n1\nbefore\n');
    await producer.until('offset: 0');
    await kill();
    producer.type('after\nand after\nexit\n');

    expect(await producer.ended).toBe(0);
    expect(producer.output).toContain('offset: 1\n> offset: 2');
    expect(producer.errors).toBe(`localhost:${port} does not respond (ECONNREFUSED). Using localhost:${backend.ports[2]} instead.\n`);
  });

  test('the consumer reports that the broker specified with --meta is down, and uses another broker', async () => {
    appendMessages('before');
    const consumer = startClient('consumer');
    consumer.type('test\n1\n');
    await consumer.until('[Offset 0] before\n');
    await kill();
    appendMessages('after');

    await consumer.until('[Offset 1] after\n');
    expect(consumer.errors).toMatch(
      new RegExp(`^(lost the connection to )?localhost:${port} .* Using localhost:${backend.ports[2]} instead\\.\\n`),
    );
  });
});

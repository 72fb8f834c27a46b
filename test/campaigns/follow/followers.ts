import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { setTimeout as sleep } from 'node:timers/promises';
import type { History, StreamReader } from '../../support/history/index.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { type NumberedValue, nameOf } from './steady-writer.ts';

/** A record as the HTTP API returns it. */
interface ReceivedRecord {
  readonly partition: number;
  readonly offset: number;
  readonly value: NumberedValue;
}

/** A client that follows the topic `orders` from its start. It must get each record once. */
export class Follower {
  readonly name: string;
  readonly reader: StreamReader;
  /** Gaps and errors that the client was told about. */
  readonly problems: string[] = [];
  stop = async (): Promise<void> => {};

  constructor(name: string, history: History) {
    this.name = name;
    this.reader = history.reader(name, { mayRepeatUncommitted: false });
  }

  receive({ partition, offset, value }: ReceivedRecord): void {
    this.reader.receive(partition, offset, nameOf(value));
  }
}

type Line = (ReceivedRecord & { readonly cursor: string }) | { readonly gap: unknown } | { readonly problem: unknown };

/** Returns the code in docs/operating/http-api.md that follows a topic in this language. */
export function documentedCode(language: 'js' | 'sh'): string {
  const note = 'run by test/campaigns/follow/followers.ts';
  const blocks = codeBlocksOf('docs/operating/http-api.md').filter((block) => block.language === language && block.note === note);
  if (blocks.length !== 1)
    throw new Error(`docs/operating/http-api.md has ${blocks.length} code blocks in ${language} with the note "${note}"`);
  return blocks[0]!.code;
}

/** Follows the topic with fetch, and continues on the next broker after a lost connection. */
export function followWithFetch(brokers: readonly string[], history: History): Follower {
  const follower = new Follower('fetch', history);
  const stopping = new AbortController();
  let from = 'earliest';
  const followOn = async (broker: string) => {
    const url = `${broker}/v1/topics/orders/records?from=${from}`;
    const response = await fetch(url, { headers: { accept: 'application/x-ndjson' }, signal: stopping.signal });
    const lines = new LineReader();
    for await (const chunk of response.body!) for (const line of lines.read(chunk)) from = addLine(line, follower) ?? from;
  };
  const run = async () => {
    for (let attempt = 0; !stopping.signal.aborted; attempt++) {
      await followOn(brokers[attempt % brokers.length]!).catch(() => {});
      await sleep(200);
    }
  };
  const running = run();
  follower.stop = () => {
    stopping.abort();
    return running;
  };
  return follower;
}

/** Follows the topic with the curl loop in the documentation, which appends the records to a file. */
export function followWithCurl(brokers: readonly string[], history: History): Follower {
  const follower = new Follower('curl', history);
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-follow-'));
  const path = join(directory, 'orders.ndjson');
  writeFileSync(path, '');
  const hosts = brokers.map((broker) => new URL(broker).host).join(' ');
  const script = documentedCode('sh')
    .replace(/(?<=for broker in ).*(?=;)/, hosts)
    .replace(/^from=.*/, 'from=earliest');
  // Start a process group, so that curl can be stopped together with the loop.
  const shell = spawn('bash', ['-c', script], { cwd: directory, stdio: ['ignore', 'ignore', 'inherit'], detached: true });
  const file = openSync(path, 'r');
  const lines = new LineReader();
  const buffer = Buffer.alloc(1024 * 1024);
  const timer = setInterval(() => {
    for (let bytes = 1; bytes > 0;) {
      bytes = readSync(file, buffer);
      for (const line of lines.read(buffer.subarray(0, bytes))) addLine(line, follower);
    }
  }, 100);
  follower.stop = async () => {
    clearInterval(timer);
    process.kill(-shell.pid!, 'SIGKILL');
    await once(shell, 'exit');
    closeSync(file);
    rmSync(directory, { recursive: true });
  };
  return follower;
}

/** @returns the cursor after the record */
function addLine(text: string, follower: Follower): string | undefined {
  if (text === '') return undefined;
  const line = JSON.parse(text) as Line;
  if ('cursor' in line) {
    follower.receive(line);
    return line.cursor;
  }
  follower.problems.push(`${follower.name}: ${text.slice(0, 500)}`);
  return undefined;
}

/** Splits a stream of bytes into complete lines. */
class LineReader {
  readonly #decoder = new StringDecoder();
  #rest = '';

  read(bytes: Uint8Array): string[] {
    const lines = (this.#rest + this.#decoder.write(Buffer.from(bytes))).split('\n');
    this.#rest = lines.pop()!;
    return lines;
  }
}

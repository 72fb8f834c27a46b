/** Clients that read a topic from its first offset. Each yields the values, and fetches only a little ahead of its caller. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { collectOutput } from '../../support/processes.ts';

export interface ReadJob {
  readonly bootstrap: string;
  readonly topic: string;
  readonly count: number;
  /** How far kcat fetches ahead. It pauses for a second whenever it has that much. */
  readonly aheadBytes: number;
}

export const readers = { Java: readWithJava, kcat: readWithKcat, HTTP: readOverHttp };

function readWithJava({ bootstrap, topic, count }: ReadJob): AsyncIterable<Buffer> {
  const options = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'];
  const source = join(import.meta.dirname, 'PrintValues.java');
  return readOutput('java', [...options, '-cp', `${thirdParty.kafkaTools}/*`, source, bootstrap, topic, String(count)]);
}

function readWithKcat({ bootstrap, topic, count, aheadBytes }: ReadJob): AsyncIterable<Buffer> {
  const settings = ['check.crcs=true', `queued.max.messages.kbytes=${Math.round(aheadBytes / 1000)}`, 'auto.offset.reset=error'];
  const args = ['-C', '-E', '-q', '-b', bootstrap, '-t', topic, '-o', 'beginning', '-c', String(count)];
  return readOutput('kcat', [...args, ...settings.flatMap((setting) => ['-X', setting])]);
}

async function* readOutput(program: string, args: readonly string[]): AsyncIterable<Buffer> {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  process.on('exit', () => child.kill('SIGKILL'));
  const errors = collectOutput(child, 'stderr');
  const closed = once(child, 'close');
  yield* splitLines(child.stdout);
  assert.equal((await closed)[0], 0, `${program} has failed: ${errors()}`);
}

/** Follows one stream, and continues on the next broker when it ends. */
async function* readOverHttp({ bootstrap, topic, count }: ReadJob): AsyncIterable<Buffer> {
  const brokers = bootstrap.split(',');
  let from = 'earliest';
  for (let attempt = 0, remaining = count; ; attempt++) {
    const url = `http://${brokers[attempt % brokers.length]}/v1/topics/${topic}/records?value=text&from=${encodeURIComponent(from)}`;
    try {
      const response = await fetch(url, { headers: { accept: 'application/x-ndjson' } });
      // A broker with an empty disk may not know the topic yet.
      assert(response.ok || [404, 503].includes(response.status), `GET ${url}: ${response.status}`);
      for await (const line of splitLines(response.body!)) {
        if (line.length === 0) continue;
        const { value, cursor, gap } = JSON.parse(line.toString('latin1')) as { value?: string; cursor: string; gap?: unknown };
        assert.equal(gap, undefined);
        if (value === undefined) break;
        from = cursor;
        yield Buffer.from(value, 'latin1');
        if (--remaining === 0) return;
      }
    } catch (error) {
      // This is how fetch reports a lost connection.
      if (!(error instanceof TypeError)) throw error;
    }
    await sleep(200);
  }
}

/** Drops an incomplete last line. */
async function* splitLines(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Buffer> {
  let parts: Buffer[] = [];
  for await (const bytes of chunks) {
    let chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let end = chunk.indexOf('\n'); end >= 0; end = chunk.indexOf('\n')) {
      yield parts.length === 0 ? chunk.subarray(0, end) : Buffer.concat([...parts, chunk.subarray(0, end)]);
      parts = [];
      chunk = chunk.subarray(end + 1);
    }
    if (chunk.length > 0) parts.push(chunk);
  }
}

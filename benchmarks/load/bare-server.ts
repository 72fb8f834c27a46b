/**
 * The least that a broker in Node.js can do: splits frames, and answers each with a prepared response. The first frame of a connection is
 * that response. With a directory as its argument, it first makes each request durable. A child process of limits.ts, which prints its port.
 */
import { type AddressInfo, createServer } from 'node:net';
import { BareJournal } from './bare-journal.ts';

const directory = process.argv[2];
const journal = directory === undefined ? undefined : new BareJournal(directory);

const server = createServer({ noDelay: true }, (socket) => {
  let response: Buffer | undefined;
  const responseParts: Buffer[] = [];
  let prefixBytes = 0;
  let remaining = 0;
  const respond = () => socket.write(response!);
  socket.on('error', () => {}); // The generator resets its connections.
  socket.on('data', (chunk: Buffer) => {
    if (response === undefined) responseParts.push(chunk);
    else journal?.add(chunk);
    for (let position = 0; position < chunk.length;) {
      if (prefixBytes < 4) {
        remaining = (remaining << 8) | chunk[position++]!;
        prefixBytes++;
        continue;
      }
      const skipped = Math.min(remaining, chunk.length - position);
      position += skipped;
      remaining -= skipped;
      if (remaining > 0) return;
      prefixBytes = 0;
      response ??= Buffer.concat(responseParts);
      if (journal === undefined) socket.write(response);
      else journal.afterCommit(respond);
    }
  });
});
server.listen(0, '127.0.0.1', () => console.log((server.address() as AddressInfo).port));
process.stdin.resume().on('end', () => process.exit());

import { expect, test } from 'vitest';
import type { FileRange } from '../disk.ts';
import { LargeWrites } from './large-writes.ts';

const KiB = 1024;

/** Records the pieces that a large write passes to the socket, and the callbacks that report them as sent. */
function startWrites() {
  const sizes: number[] = [];
  const callbacks: ((error?: Error | null) => void)[] = [];
  const fromFile: { start: number; length: number }[] = [];
  const socket = {
    /** Free bytes in the send buffer. Only parts of files use them. */
    freeBytes: Number.POSITIVE_INFINITY,
    finished: 0,
    errors: [] as unknown[],
  };
  const writes = new LargeWrites({
    write: (piece, sent) => {
      sizes.push(piece.reduce((sum, { length }) => sum + length, 0));
      callbacks.push(sent);
    },
    writeFromFile: (_file, start, length) => {
      const sent = Math.min(length, socket.freeBytes);
      socket.freeBytes -= sent;
      fromFile.push({ start, length: sent });
      return sent;
    },
    onFinished: () => socket.finished++,
    onFileError: (error) => socket.errors.push(error),
  });
  return { writes, sizes, callbacks, fromFile, socket };
}

/** A part of a file that counts how often it is open. */
class TestRange implements FileRange {
  readonly length: number;
  openCount = 0;
  cachedTo = Number.POSITIVE_INFINITY;
  readonly reads: { start: number; length: number }[] = [];

  constructor(length: number) {
    this.length = length;
  }

  open(): void {
    this.openCount++;
  }

  close(): void {
    this.openCount--;
  }

  isInPageCache(start: number, length: number): boolean {
    return start + length <= this.cachedTo;
  }

  async read(start: number, length: number): Promise<Buffer> {
    this.reads.push({ start, length });
    return Buffer.alloc(length);
  }

  sendTo(): number {
    return expect.unreachable();
  }

  readNow(_start: number, length: number): Buffer {
    return Buffer.alloc(length);
  }
}

const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

test('a large write is sent in pieces, and other events are handled in between', async () => {
  const { writes, sizes, callbacks, socket } = startWrites();

  writes.add([Buffer.alloc(200 * KiB), Buffer.alloc(200 * KiB)]);
  callbacks[0]!();
  expect(sizes).toEqual([256 * KiB]);
  await nextTurn();
  expect(sizes).toEqual([256 * KiB, 144 * KiB]);
  expect(socket.finished).toBe(0);
  callbacks[1]!();

  expect(socket.finished).toBe(1);
  expect(writes.isActive).toBe(false);
});

test('the next piece waits until the socket has sent the previous one', async () => {
  const { writes, sizes } = startWrites();

  writes.add([Buffer.alloc(300 * KiB)]);
  await nextTurn();

  expect(sizes).toEqual([256 * KiB]);
  expect(writes.waitingBytes).toBe(44 * KiB);
});

test('after a write error, the remaining pieces of a large write are dropped', async () => {
  const { writes, sizes, callbacks } = startWrites();

  writes.add([Buffer.alloc(600 * KiB)]);
  callbacks[0]!(new Error('reset by the client'));
  await nextTurn();

  expect(sizes).toEqual([256 * KiB]);
  expect(writes.waitingBytes).toBe(0);
});

test('a file range is sent after the buffers that precede it, and its file is then closed', async () => {
  const { writes, sizes, callbacks, fromFile, socket } = startWrites();
  const file = new TestRange(300 * KiB);

  writes.add([Buffer.alloc(100), file, Buffer.alloc(7)]);
  expect(fromFile).toEqual([]);
  callbacks[0]!();
  await nextTurn();
  expect(fromFile).toEqual([{ start: 0, length: 256 * KiB }]);
  expect(file.openCount).toBe(1);
  await nextTurn();
  expect(fromFile.at(-1)).toEqual({ start: 256 * KiB, length: 44 * KiB });
  expect(file.openCount).toBe(0);
  await nextTurn();
  callbacks[1]!();

  expect(sizes).toEqual([100, 7]);
  expect(socket.finished).toBe(1);
});

test("sending a file range waits while the socket's send buffer is full", async () => {
  const { writes, sizes, callbacks, fromFile, socket } = startWrites();

  writes.add([Buffer.alloc(100), new TestRange(200 * KiB)]);
  socket.freeBytes = 50 * KiB;
  callbacks[0]!();
  await nextTurn();
  await nextTurn();
  expect(fromFile).toEqual([{ start: 0, length: 50 * KiB }]);
  expect(sizes).toEqual([100, 16 * KiB]);
  socket.freeBytes = 1000 * KiB;
  callbacks[1]!();
  await nextTurn();

  expect(fromFile.at(-1)).toEqual({ start: 66 * KiB, length: 134 * KiB });
  expect(writes.waitingBytes).toBe(0);
  expect(socket.finished).toBe(1);
});

test('a file range that is no longer in the page cache is read into memory before it is sent', async () => {
  const { writes, sizes, callbacks, fromFile, socket } = startWrites();
  const file = new TestRange(600 * KiB);
  file.cachedTo = 300 * KiB;

  writes.add([Buffer.alloc(100), file]);
  callbacks[0]!();
  await nextTurn();
  await nextTurn();
  expect(fromFile).toEqual([{ start: 0, length: 256 * KiB }]);
  expect(file.reads).toEqual([{ start: 256 * KiB, length: 256 * KiB }]);
  file.cachedTo = 600 * KiB;
  callbacks[1]!();
  await nextTurn();

  expect(sizes).toEqual([100, 256 * KiB]);
  expect(fromFile.at(-1)).toEqual({ start: 512 * KiB, length: 88 * KiB });
  expect(socket.finished).toBe(1);
  expect(file.openCount).toBe(0);
});

test('a connection is closed if a part of a file cannot be read', async () => {
  const { writes, sizes, callbacks, socket } = startWrites();
  const file = new TestRange(100 * KiB);
  file.cachedTo = 0;
  file.read = () => Promise.reject(new Error('the file is corrupt'));

  writes.add([Buffer.alloc(100), file]);
  callbacks[0]!();
  await nextTurn();
  await nextTurn();

  expect(socket.errors).toEqual([new Error('the file is corrupt')]);
  expect(sizes).toEqual([100]);
  expect(file.openCount).toBe(0);
});

test.each(['resolves', 'rejects'])('if the connection closes during a file read, nothing is sent when the read %s', async (outcome) => {
  const { writes, sizes, callbacks, socket } = startWrites();
  const file = new TestRange(100 * KiB);
  const read = Promise.withResolvers<Buffer>();
  file.cachedTo = 0;
  file.read = () => read.promise;
  writes.add([Buffer.alloc(100), file]);
  callbacks[0]!();
  await nextTurn();

  writes.clear();
  if (outcome === 'resolves') read.resolve(Buffer.alloc(100 * KiB));
  else read.reject(new Error('the file is closed'));
  await nextTurn();

  expect(sizes).toEqual([100]);
  expect(socket.errors).toEqual([]);
  expect(file.openCount).toBe(0);
});

test('all queued files are closed if the connection closes, or if one of the files cannot be opened', async () => {
  const { writes, socket } = startWrites();
  const [file, other, missing] = [new TestRange(100 * KiB), new TestRange(100 * KiB), new TestRange(100 * KiB)];
  missing.open = () => {
    throw new Error('no such file');
  };
  writes.add([Buffer.alloc(100), file]);
  writes.clear();
  expect(file.openCount).toBe(0);

  writes.add([other, missing]);

  expect(other.openCount).toBe(0);
  expect(socket.errors).toHaveLength(1);
  expect(writes.waitingBytes).toBe(0);
});

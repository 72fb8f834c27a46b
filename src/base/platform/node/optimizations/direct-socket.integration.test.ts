import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readDirectly, writeDirectly } from './direct-socket.ts';

async function connectedPair(): Promise<[client: Socket, accepted: Socket]> {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = (await once(server, 'connection')) as [Socket];
  server.close();
  onTestFinished(() => void [client.destroy(), accepted.destroy()]);
  return [client, accepted];
}

const hasDescriptors = process.platform !== 'win32';

test.runIf(hasDescriptors)(
  "direct reads bypass Node's stream, never overwrite delivered bytes, and respect pause, resume and end of stream",
  async () => {
    const [client, accepted] = await connectedPair();
    const received: Buffer[] = [];
    const onStreamData = vi.fn();
    accepted.on('data', onStreamData);
    readDirectly(accepted, (bytes) => {
      received.push(bytes);
      accepted.pause();
    });
    const sent = [randomBytes(10), randomBytes(10), randomBytes(300_000)];

    client.write(sent[0]!);
    await vi.waitFor(() => expect(received).toHaveLength(1));
    await new Promise((resolve) => client.write(sent[1]!, resolve));
    await new Promise((resolve) => setTimeout(resolve, 20));
    expect(received).toHaveLength(1);
    const resuming = setInterval(() => accepted.resume(), 1);
    client.end(sent[2]!);
    await once(accepted, 'end').finally(() => clearInterval(resuming));

    expect(Buffer.concat(received).equals(Buffer.concat(sent))).toBe(true);
    expect(onStreamData).not.toHaveBeenCalled();
  },
);

test('a socket stops reading if it is paused in the same event in which it switches to direct reads', async () => {
  const [client, accepted] = await connectedPair();
  let receivedBytes = 0;
  accepted.once('data', () => {
    readDirectly(accepted, ({ length }) => void (receivedBytes += length));
    accepted.pause();
  });

  client.write(Buffer.alloc(16 * 1024 * 1024));
  await once(accepted, 'pause');
  await new Promise((resolve) => setTimeout(resolve, 100));

  expect(receivedBytes).toBeLessThanOrEqual(64 * 1024);
});

test("direct writes stay in order with writes through Node's stream when the send buffer is full", async () => {
  const [client, accepted] = await connectedPair();
  const sent = Array.from({ length: 300 }, () => randomBytes(100_000));

  for (const bytes of sent) for (const rest of writeDirectly(accepted, bytes) ?? []) accepted.write(rest);
  expect(accepted.writableLength).toBeGreaterThan(0);
  accepted.end();

  expect(Buffer.concat(await client.toArray()).equals(Buffer.concat(sent))).toBe(true);
});

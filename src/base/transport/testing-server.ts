import type { RawResponse } from './client-connection.ts';
import { KafkaServer, type KafkaServerOptions } from './kafka-server.ts';
import type { ServerLimits } from './limits.ts';
import type { MemoryBudget } from './memory-budget.ts';
import { FakeClock, FakeNetwork, recordingLogger } from './testing.ts';

interface PendingRequest {
  id: number;
  frame: Buffer;
  connection: Parameters<KafkaServerOptions['onRequest']>[1];
  respond: (response: RawResponse) => void;
}

/** Starts a server. By default, requests wait until the test responds to them. */
export async function startServer(
  options: {
    onRequest?: KafkaServerOptions['onRequest'];
    onHttp?: KafkaServerOptions['onHttp'];
    isDisposable?: KafkaServerOptions['isDisposable'];
    delayOf?: KafkaServerOptions['delayOf'];
    memory?: MemoryBudget;
    limits?: Partial<ServerLimits>;
    listener?: KafkaServerOptions['listener'];
    tls?: KafkaServerOptions['tls'];
    allowsPlaintext?: boolean;
    port?: number;
  } = {},
) {
  const network = new FakeNetwork();
  const clock = new FakeClock();
  const { log, lines } = recordingLogger();
  const requests: PendingRequest[] = [];
  const keep: KafkaServerOptions['onRequest'] = (frame, connection) =>
    new Promise((resolve) => {
      requests.push({ id: frame.readInt32BE(4), frame, connection, respond: resolve });
    });
  const { onRequest = keep, port = 9092, ...rest } = options;
  const server = await KafkaServer.listen({
    network,
    clock,
    log,
    hosts: ['127.0.0.1'],
    port,
    onRequest,
    ...rest,
  });
  return { server, network, clock, lines, requests };
}

/** Builds a request frame with this correlation id. */
export function requestFrame(id: number): Buffer {
  const frame = Buffer.alloc(16);
  frame.writeInt32BE(12, 0);
  frame.writeInt32BE(id, 8);
  return frame;
}

/** Builds a request frame of this size, without the length prefix. */
export function largeRequestFrame(bytes: number): Buffer {
  const frame = Buffer.alloc(4 + bytes);
  frame.writeInt32BE(bytes);
  return frame;
}

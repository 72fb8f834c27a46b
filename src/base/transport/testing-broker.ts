import { expect } from 'vitest';
import { ignoreError } from '#platform';
import { type Api, decodeRequestHeader, encodeResponse, type ResponseInput } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { BrokerClient, type BrokerClientOptions } from './broker-client.ts';
import { FrameSplitter } from './frame-splitter.ts';
import { FakeClock, type FakeConnection, FakeNetwork, recordingLogger, settlePromises } from './testing.ts';

export const brokerAddress = { host: 'broker-1', port: 9092 };
export const heartbeatRequest = { groupId: 'g', generationId: 1, memberId: 'm' };
export const heartbeatResponse = { errorCode: 'NONE' } as const;

type SupportedVersions = { apiKey: number; minVersion: number; maxVersion: number }[];
type ReceivedRequest = ReturnType<typeof decodeRequestHeader> & { frame: Buffer };

const allVersions: SupportedVersions = [
  { apiKey: 10, minVersion: 0, maxVersion: 6 },
  { apiKey: 12, minVersion: 0, maxVersion: 4 },
];

/** A fake broker that reads the requests of a BrokerClient and sends responses. */
export class FakeBroker {
  readonly connection: FakeConnection;
  readonly #splitter = new FrameSplitter({ maxFrameBytes: 1_000_000, minFrameBytes: 8 });
  #seen = 0;

  constructor(connection: FakeConnection) {
    this.connection = connection;
  }

  /** Returns the requests that the fake broker has received since the last call. */
  async all(): Promise<ReceivedRequest[]> {
    await settlePromises();
    for (; this.#seen < this.connection.writes.length; this.#seen++) this.#splitter.push(this.connection.writes[this.#seen]!);
    const requests: ReceivedRequest[] = [];
    for (let frame = this.#splitter.next(); frame !== undefined; frame = this.#splitter.next()) {
      requests.push({ ...decodeRequestHeader(frame), frame });
    }
    return requests;
  }

  async next(): Promise<ReceivedRequest> {
    const requests = await this.all();
    expect(requests).toHaveLength(1);
    return requests[0]!;
  }

  respond<A extends Api>(api: A, request: { apiVersion: number; correlationId: number }, response: ResponseInput<A>): void {
    this.connection.receive(Buffer.concat(encodeResponse(api, request.apiVersion, request.correlationId, response)));
  }

  respondToApiVersions(request: ReceivedRequest, versions: SupportedVersions): void {
    this.respond(apiVersions, request, { errorCode: 'NONE', apiKeys: versions });
  }
}

/** Responds to the ApiVersions request on the latest connection. */
export async function acceptAndNegotiate(network: FakeNetwork, versions: SupportedVersions = allVersions): Promise<FakeBroker> {
  const peer = new FakeBroker(network.outgoing.at(-1)!);
  peer.respondToApiVersions(await peer.next(), versions);
  return peer;
}

/** Opens a connection by sending a heartbeat request, and by default responds to the request. */
export async function connectFakeBroker(client: BrokerClient, network: FakeNetwork, options = { respondsOnce: true }): Promise<FakeBroker> {
  const response = client.send(brokerAddress, heartbeat, heartbeatRequest);
  response.catch(ignoreError);
  const peer = await acceptAndNegotiate(network);
  const request = await peer.next();
  if (!options.respondsOnce) return peer;
  peer.respond(heartbeat, request, heartbeatResponse);
  await response;
  return peer;
}

export function createClient(options: Partial<BrokerClientOptions> = {}) {
  const network = new FakeNetwork();
  const clock = new FakeClock();
  const { log, lines } = recordingLogger();
  return { client: new BrokerClient({ network, clock, log, clientId: 'tests', ...options }), network, clock, lines };
}

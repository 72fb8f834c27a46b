import type { SendOptions } from '#client';
import { NetworkError } from '#platform';
import {
  type Api,
  decodeMessage,
  decodeResponse,
  type ErrorName,
  encodeMessage,
  encodeRequest,
  KafkaError,
  type RequestInput,
  type ResponseOf,
} from '#protocol';
import { allocateProducerIds } from '#protocol/apis/allocate-producer-ids.ts';
import { type EnvelopeRequest, type EnvelopeRequestInput, type EnvelopeResponse, envelope } from '#protocol/apis/envelope.ts';
import { defaultPrincipalData } from '#protocol/stored/default-principal-data.ts';
import { anonymous, type Peer, type PeerClient } from '#transport';
import type { Caller } from './caller.ts';
import type { ControllerChannel } from './controller-channel.ts';

/** Timeout for allocating producer ids. It is short, so that a retry reaches the new controller if the old controller hangs. */
const producerIdTimeoutMs = 1500;
const principalVersion = 0;

/** Allocates a block of producer ids for this broker. @throws KafkaError, NetworkError */
export async function allocateProducerIdBlock(
  channel: ControllerChannel,
  broker: { brokerId: number; brokerEpoch: bigint },
): Promise<{ first: bigint; length: number }> {
  const response = await channel.send(allocateProducerIds, broker, {
    timeoutMs: producerIdTimeoutMs,
    refusal: (result) => result.errorCode,
  });
  if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode);
  return { first: response.producerIdStart, length: response.producerIdLen };
}

/**
 * Forwards a client's request to the controller unchanged, with the client's principal and address (KIP-590).
 * @returns the frame of the controller's response to the client
 * @throws KafkaError, NetworkError
 */
export async function forwardToController(channel: ControllerChannel, frame: Buffer, apiName: string, caller: Caller): Promise<Buffer> {
  const response = await channel.send(envelope, buildEnvelope(frame, caller), {
    channel: `forward-${apiName}`,
    refusal: ({ errorCode }) => errorCode,
  });
  return unwrapResponse(response);
}

/**
 * Sends a request to the controller for a client without a Kafka connection, such as an HTTP client.
 * @throws KafkaError if the request had no effect; NetworkError if it may have taken effect
 */
export async function sendToControllerForCaller<A extends Api>(
  caller: Caller,
  { api, version }: { readonly api: A; readonly version: number },
  request: RequestInput<A>,
  channel: ControllerChannel,
  options: SendOptions,
): Promise<ResponseOf<A>> {
  const frame = encodeFrame(caller, api, version, request);
  const decode = (response: EnvelopeResponse) => decodeResponse(api, version, unwrapResponse(response)).response;
  const response = await channel.send(envelope, buildEnvelope(frame, caller), {
    ...options,
    channel: `http-${api.name}`,
    refusal: (found) => (found.errorCode === 'NONE' ? topLevelError(decode(found) as object) : found.errorCode),
  });
  return decode(response);
}

/**
 * Forwards a request to another broker on behalf of a client that has no Kafka connection. The request is wrapped in an Envelope, so that
 * the receiver checks the client's permissions, not this broker's.
 * @throws KafkaError if the request had no effect; NetworkError if it may have taken effect
 */
export async function sendToBrokerForCaller<A extends Api>(
  caller: Caller,
  { api, version }: { readonly api: A; readonly version: number },
  request: RequestInput<A>,
  {
    client,
    peer,
    channel,
    timeoutMs,
  }: { readonly client: PeerClient; readonly peer: Peer; readonly channel: string; readonly timeoutMs: number | undefined },
): Promise<ResponseOf<A>> {
  const response = await client.send(peer, envelope, buildEnvelope(encodeFrame(caller, api, version, request), caller), {
    channel: `http-${channel}`,
    timeoutMs,
  });
  return decodeResponse(api, version, unwrapResponse(response)).response;
}

function encodeFrame<A extends Api>({ clientId }: Caller, api: A, version: number, request: RequestInput<A>): Buffer {
  return Buffer.concat(encodeRequest(api, version, { correlationId: 0, clientId }, request)).subarray(4);
}

/**
 * Reads the principal and address of the client from an Envelope request.
 * @throws KafkaError PRINCIPAL_DESERIALIZATION_FAILURE
 */
export function readClientFromEnvelope({ requestPrincipal, clientHostAddress }: EnvelopeRequest): Pick<Caller, 'principal' | 'remote'> {
  const remote = clientHostAddress.length === 0 ? undefined : { host: decodeIpAddress(clientHostAddress), port: 0 };
  if (requestPrincipal === null) return { principal: anonymous, remote };
  try {
    const { type, name } = decodeMessage(defaultPrincipalData, requestPrincipal.readInt16BE(0), requestPrincipal.subarray(2));
    return { principal: { type, name }, remote };
  } catch (cause) {
    throw new KafkaError('PRINCIPAL_DESERIALIZATION_FAILURE', 'the Envelope request contains no valid principal', { cause });
  }
}

function buildEnvelope(frame: Buffer, { principal, remote }: Caller): EnvelopeRequestInput {
  const data = encodeMessage(defaultPrincipalData, principalVersion, { ...principal, tokenAuthenticated: false });
  const version = Buffer.alloc(2);
  version.writeInt16BE(principalVersion);
  return {
    requestData: frame,
    requestPrincipal: Buffer.concat([version, data]),
    clientHostAddress: remote === undefined ? Buffer.alloc(0) : encodeIpAddress(remote.host),
  };
}

/** Encodes an IP address as 4 or 16 bytes in network order, like Java's InetAddress. */
function encodeIpAddress(host: string): Buffer {
  if (/^\d+(\.\d+){3}$/.test(host)) return Buffer.from(host.split('.').map(Number));
  const [head = '', tail] = host.replace(/%.*$/, '').split('::');
  const groupsOf = (text = '') => text.split(':').filter((group) => group !== '');
  const [first, last] = [groupsOf(head), groupsOf(tail)];
  const groups = [...first, ...Array<string>(Math.max(0, 8 - first.length - last.length)).fill('0'), ...last];
  return Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex');
}

function decodeIpAddress(bytes: Buffer): string {
  if (bytes.length === 4) return [...bytes].join('.');
  return (bytes.toString('hex').match(/.{4}/g) ?? []).map((group) => group.replace(/^0{1,3}/, '')).join(':');
}

function unwrapResponse({ errorCode, responseData }: EnvelopeResponse): Buffer {
  // Report INVALID_REQUEST as UNSUPPORTED_VERSION. This broker has already decoded or encoded the request, so the request is valid. The
  // error therefore means that the other broker does not support this API or version.
  if (errorCode === 'INVALID_REQUEST')
    throw new KafkaError('UNSUPPORTED_VERSION', 'the broker that handles this request runs an older version; upgrade all brokers first');
  if (errorCode !== 'NONE') throw new KafkaError(errorCode);
  // No response means that the handler wanted to close the client's connection, for example because this response version cannot contain
  // the error.
  if (responseData === null) throw new NetworkError('ECONNABORTED', 'the Envelope response contains no response for the client');
  return responseData;
}

/**
 * Returns the top-level error of a response. Some responses have an error per topic instead. For these, returns NOT_CONTROLLER if all
 * topics have this error, otherwise NONE.
 */
function topLevelError(response: object): ErrorName {
  return 'errorCode' in response ? (response.errorCode as ErrorName) : notControllerError(response);
}

/** Returns NOT_CONTROLLER if all items of the response, such as topics, have this error. In this case, the request had no effect. */
function notControllerError(response: object): ErrorName {
  for (const items of Object.values(response)) {
    if (Array.isArray(items) && items.length > 0 && items.every((item) => item?.errorCode === 'NOT_CONTROLLER')) return 'NOT_CONTROLLER';
  }
  return 'NONE';
}

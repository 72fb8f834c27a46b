import { apiByKey } from '../apis/index.ts';
import { type ErrorName, errorName } from '../errors.ts';
import {
  type Api,
  InputMeter,
  includesVersion,
  ProtocolError,
  Reader,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
  Writer,
} from '../schema/index.ts';
import { requestHeader, responseHeader } from './headers.ts';

const apiVersionsKey = 18;

export interface RequestHeader {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  /** Position in the frame at which the request body starts. */
  readonly bodyOffset: number;
}

/**
 * Decodes the header of a request. `frame` must not include the length prefix. An unsupported API version is accepted, so that the broker
 * can respond with an error.
 * @throws ProtocolError for malformed bytes or an unknown API key
 */
export function decodeRequestHeader(frame: Buffer): RequestHeader {
  if (frame.length < 4) throw new ProtocolError(`the request header is truncated: the request has only ${frame.length} bytes`);
  const apiKey = frame.readInt16BE(0);
  const api = apiByKey(apiKey);
  if (api === undefined) throw new ProtocolError(`the request has the unknown API key ${apiKey}`);
  const reader = new Reader(frame, 0, frame.length, new InputMeter());
  const header = requestHeader.decode(requestHeaderVersion(api, frame.readInt16BE(2)), reader);
  return {
    apiKey,
    apiVersion: header.requestApiVersion,
    correlationId: header.correlationId,
    clientId: header.clientId,
    bodyOffset: reader.position,
  };
}

/**
 * Decodes the request body that starts at `bodyOffset`. Like Apache Kafka, ignores extra bytes at its end.
 * @throws ProtocolError for malformed bytes or a request above the limits of {@link InputMeter}, KafkaError UNSUPPORTED_VERSION for an unsupported version
 */
export function decodeRequest<A extends Api>(
  api: A,
  version: number,
  frame: Buffer,
  bodyOffset: number,
  meter = new InputMeter(),
): RequestOf<A> {
  return api.request.decode(version, new Reader(frame, bodyOffset, frame.length, meter));
}

/**
 * Encodes a request, including its length prefix. Large byte fields are not copied. The caller must not change them until the returned
 * buffers are sent.
 */
export function encodeRequest<A extends Api>(
  api: A,
  version: number,
  header: { readonly correlationId: number; readonly clientId: string | null },
  request: RequestInput<A>,
): Buffer[] {
  const writer = startFrame();
  requestHeader.encode(requestHeaderVersion(api, version), writer, { requestApiKey: api.key, requestApiVersion: version, ...header });
  api.request.encode(version, writer, request);
  return finishFrame(writer);
}

/**
 * Encodes a response, including its length prefix. Like {@link encodeRequest}, it does not copy large byte fields.
 * @param onError called with the different errors if the response contains any, even for a single partition
 * @param originalNames from the {@link InputMeter} of the request
 */
export function encodeResponse<A extends Api>(
  api: A,
  version: number,
  correlationId: number,
  response: ResponseInput<A>,
  onError?: (errors: readonly ErrorName[]) => void,
  originalNames?: ReadonlyMap<string, string>,
): Buffer[] {
  const writer = startResponse(api, version, correlationId, originalNames);
  api.response.encode(version, writer, response);
  return finishFrame(writer, onError);
}

/** Like {@link encodeResponse}, but yields regularly, so that the caller can pause while it encodes a long response. */
export function* encodeResponseInSteps<A extends Api>(
  api: A,
  version: number,
  correlationId: number,
  response: ResponseInput<A>,
  onError?: (errors: readonly ErrorName[]) => void,
  originalNames?: ReadonlyMap<string, string>,
): Generator<void, Buffer[], void> {
  const writer = startResponse(api, version, correlationId, originalNames);
  yield* api.response.encodeInSteps(version, writer, response);
  return finishFrame(writer, onError);
}

/**
 * Decodes a response. `frame` must not include the length prefix.
 * @throws ProtocolError for malformed bytes, KafkaError UNSUPPORTED_VERSION for an unsupported version
 */
export function decodeResponse<A extends Api>(api: A, version: number, frame: Buffer): { correlationId: number; response: ResponseOf<A> } {
  const reader = new Reader(frame);
  const { correlationId } = responseHeader.decode(responseHeaderVersion(api, version), reader);
  return { correlationId, response: api.response.decode(version, reader) };
}

function requestHeaderVersion(api: Api, version: number): number {
  return includesVersion(api.flexible, version) ? 2 : 1;
}

/**
 * Returns the version of the response header. An ApiVersions response never has tagged fields in its header, because clients must be able
 * to read it before they know the broker's versions (KIP-511).
 */
function responseHeaderVersion(api: Api, version: number): number {
  return includesVersion(api.flexible, version) && api.key !== apiVersionsKey ? 1 : 0;
}

function startResponse(api: Api, version: number, correlationId: number, originalNames: Writer['originalNames']): Writer {
  const writer = startFrame();
  writer.originalNames = originalNames;
  responseHeader.encode(responseHeaderVersion(api, version), writer, { correlationId });
  return writer;
}

function startFrame(): Writer {
  const writer = new Writer();
  writer.int32(0);
  return writer;
}

/** Writes the length prefix. */
function finishFrame(writer: Writer, onError?: (errors: readonly ErrorName[]) => void): Buffer[] {
  if (writer.errorCodes !== undefined) onError?.(Array.from(writer.errorCodes, errorName));
  const size = writer.size - 4;
  const buffers = writer.finish();
  buffers[0]!.writeInt32BE(size, 0);
  return buffers;
}

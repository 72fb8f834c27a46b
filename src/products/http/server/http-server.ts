import { createServer, type RequestListener, type Server } from 'node:http';
import type { Socket } from 'node:net';
import { connectionOf } from '#transport';
import { HttpProblem } from '../errors/problem.ts';
import { type ProblemFormat, securityHeaders } from '../errors/problem-format.ts';
import { headLimits } from '../request/request-head.ts';
import { hasStreamedBody } from '../request/streamed-bodies.ts';
import { apiOfUrl } from '../route-table.ts';
import type { HttpLimits } from './http-limits.ts';
import { PipelinedRequests, type PipelineOptions } from './pipelined-requests.ts';

/** Creates the HTTP server. It does not listen on a port. Pass each socket to it with `server.emit('connection', socket)`. */
export function createHttpServer(
  handle: RequestListener,
  { limits, memory, clock }: Omit<PipelineOptions, 'handle'> & { limits: HttpLimits },
): Server {
  const pipelines = new WeakMap<object, PipelinedRequests>();
  const addRequest: RequestListener = (request, response) => pipelines.get(request.socket)!.add(request, response);
  const server = createServer(
    {
      maxHeaderSize: headLimits.bytes,
      headersTimeout: limits.headersTimeoutMs,
      requestTimeout: limits.requestTimeoutMs,
      keepAliveTimeout: limits.keepAliveTimeoutMs,
      connectionsCheckingInterval: limits.checkIntervalMs,
      // Disable Node's check for a missing Host header, because its error response has no body. The request hooks reject such requests
      // instead.
      requireHostHeader: false,
    },
    addRequest,
  );
  // Let Node drop all further headers while it parses. The request hooks then reject the request.
  server.maxHeadersCount = headLimits.headers + 1;
  server.on('connection', (socket) => {
    const pipeline = new PipelinedRequests(socket, { handle, memory, clock });
    pipelines.set(socket, pipeline);
    // Node reads this undocumented setting in its own listener for the event. It has no setting per connection.
    socket.prependListener('end', () => Object.assign(server, { httpAllowHalfOpen: pipeline.outlastsHalfClose }));
  });
  server.setTimeout(limits.sendTimeoutMs, (socket) => {
    // Close only idle connections, and connections whose client does not read. Keep busy connections open, because a request may take
    // longer than the timeout.
    const isUnread = socket.writableLength > 0;
    if (isUnread) connectionOf(socket)?.explainClose('unread HTTP response', 'has stopped reading its HTTP response');
    if (isUnread || !pipelines.get(socket)?.isBusy) socket.destroy();
  });
  // Serve requests with an unknown Expect header. Node would respond with an empty 417.
  server.on('checkExpectation', addRequest);
  server.on('clientError', (error: MalformedRequest, socket) => {
    const pipeline = pipelines.get(socket);
    if (error.code === 'ERR_HTTP_REQUEST_TIMEOUT' && (hasStreamedBody(socket as Socket) || pipeline?.isHeldBack)) return;
    const [, url = pipeline?.lastUrl ?? ''] = /^[A-Z]+ (\S+)/.exec(error.rawPacket?.toString('latin1', 0, 200) ?? '') ?? [];
    const reject = () => rejectMalformedRequest(socket as Socket, error, apiOfUrl(url).problems);
    const isClientWaiting = error.code?.startsWith('HPE_') && error.code !== 'HPE_INVALID_EOF_STATE';
    if (isClientWaiting && pipeline !== undefined) pipeline.endWith(reject);
    else reject();
  });
  return server;
}

type MalformedRequest = Error & { readonly code?: string; readonly rawPacket?: Buffer };

/** Responds to a malformed or timed-out HTTP request. Then closes the connection, because the start of the next request cannot be found. */
function rejectMalformedRequest(socket: Socket, error: MalformedRequest, { contentType, serialize }: ProblemFormat): void {
  if (!socket.writable || error.code === 'ECONNRESET') {
    socket.destroy();
    return;
  }
  const [status, problem] = malformedRequestError(error.code);
  if (problem.status !== 400) connectionOf(socket)?.explainClose(status, `got HTTP status ${status}`);
  const body = serialize(problem);
  const headers = { 'content-type': contentType, 'content-length': Buffer.byteLength(body), connection: 'close', ...securityHeaders };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.end(`HTTP/1.1 ${status}\r\n${lines.join('')}\r\n${body}`);
  socket.destroySoon();
}

function malformedRequestError(code: string | undefined): [status: string, problem: HttpProblem] {
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return [
      '408 Request Timeout',
      new HttpProblem(408, 'REQUEST_TIMED_OUT', 'The request took too long to arrive. Send less data in a request.'),
    ];
  if (code === 'HPE_HEADER_OVERFLOW')
    return [
      '431 Request Header Fields Too Large',
      new HttpProblem(
        431,
        'INVALID_REQUEST',
        `The URL and the headers exceed ${headLimits.bytes} bytes or ${headLimits.headers} headers. Send fewer cookies, or a smaller token.`,
      ),
    ];
  return ['400 Bad Request', new HttpProblem(400, 'INVALID_REQUEST', 'This is not a valid HTTP request.')];
}

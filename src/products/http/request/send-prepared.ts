import type { OutgoingHttpHeaders } from 'node:http';
import type { FastifyReply } from 'fastify';

/** The size of a TLS record. */
const pieceBytes = 16 * 1024;

/**
 * Sends a body that all requests share, such as a file of the console. Each piece waits until the previous one was sent. Otherwise, TLS
 * would keep an encrypted copy of the whole body for each client that does not read.
 */
export function sendPrepared(reply: FastifyReply, body: Buffer): FastifyReply {
  if (body.length <= pieceBytes || reply.request.method === 'HEAD') return reply.send(body);
  const { raw } = reply.header('content-length', body.length).hijack();
  raw.writeHead(200, reply.getHeaders() as OutgoingHttpHeaders);
  const sendFrom = (start: number): void => {
    const end = start + pieceBytes;
    if (end >= body.length) raw.end(body.subarray(start));
    else raw.write(body.subarray(start, end), (error) => error || sendFrom(end));
  };
  sendFrom(0);
  return reply;
}

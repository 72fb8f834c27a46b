/** The size of a request's URL and headers. Parsing expands them, so the number of their parts is limited as well as their bytes. */
import type { IncomingMessage } from 'node:http';
import { requestObjectBytes } from '#transport';
import { HttpProblem } from '../errors/problem.ts';

export const headLimits = {
  /** The URL and the headers together, as in nginx. A login proxy may send a token of 12 KiB twice: as a header and as a cookie. */
  bytes: 32 * 1024,
  /** As in Apache httpd and Tomcat. */
  headers: 100,
  /** The largest valid request reads 1,000 partitions of 100 topics, with 20 filters. */
  queryParameters: 1_200,
  /** A DNS name with a port. */
  hostLength: 260,
};

/** Memory of one parsed header or query parameter, without its text. */
const partBytes = 128;

type RequestHead = Pick<IncomingMessage, 'url' | 'headers' | 'rawHeaders'>;

/** @throws HttpProblem 400, 414, 431 */
export function checkHead({ url = '', headers, rawHeaders = [] }: RequestHead): void {
  if (countParameters(url) > headLimits.queryParameters)
    throw new HttpProblem(414, 'INVALID_REQUEST', `The URL has more than ${headLimits.queryParameters} query parameters.`);
  if (rawHeaders.length / 2 > headLimits.headers)
    throw new HttpProblem(431, 'INVALID_REQUEST', `The request has more than ${headLimits.headers} headers.`);
  if ((headers.host?.length ?? 0) > headLimits.hostLength)
    throw new HttpProblem(400, 'INVALID_REQUEST', `The Host header is longer than ${headLimits.hostLength} characters.`);
}

/** Returns the memory of a parsed request without its body, in bytes. */
export function memoryOfHead({ url = '', rawHeaders }: RequestHead): number {
  let length = url.length;
  for (const text of rawHeaders) length += text.length;
  // Count the text twice, because the login and the query keep decoded copies.
  return requestObjectBytes + 2 * length + partBytes * (rawHeaders.length / 2 + countParameters(url));
}

/** Cuts a query after the first parameter that is too many. The router parses the query before {@link checkHead} refuses it. */
export function cutExcessParameters(url: string): string {
  let at = url.indexOf('?');
  for (let count = 0; at >= 0 && count <= headLimits.queryParameters; count += 1) at = url.indexOf('&', at + 1);
  return at < 0 ? url : url.slice(0, at);
}

function countParameters(url: string): number {
  let count = 0;
  for (let at = url.indexOf('?'); at >= 0; at = url.indexOf('&', at + 1)) count += 1;
  return count;
}

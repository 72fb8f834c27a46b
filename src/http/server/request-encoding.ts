import type { IncomingMessage } from 'node:http';
import { HttpProblem } from '../errors/problem.ts';

/**
 * Checks that the query string and the body of a request can be decoded. Otherwise, keys and values with wrong bytes would be written.
 * @throws HttpProblem 400 for invalid percent-encoding, 415 for a compressed body
 */
export function checkEncoding({ url = '', headers }: Pick<IncomingMessage, 'url' | 'headers'>): void {
  const start = url.indexOf('?');
  if (start >= 0 && !isPercentEncoded(url.slice(start + 1))) {
    const hint = 'Encode parameters as UTF-8 and then as a URL component, for example % as %25. With curl, use -G --data-urlencode.';
    throw new HttpProblem(400, 'INVALID_REQUEST', 'The query string is not valid percent-encoded UTF-8.', { details: { hint } });
  }
  checkCoding('Content-Encoding', headers['content-encoding'], 'identity');
  checkCoding('Transfer-Encoding', headers['transfer-encoding'], 'chunked');
}

function isPercentEncoded(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

function checkCoding(header: string, value: string | undefined, supported: string): void {
  if (value === undefined || value.trim().toLowerCase() === supported) return;
  throw new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', `The ${header} of the body is not supported. Supported: ${supported}.`, {
    headers: { 'accept-encoding': 'identity' },
    details: { hint: 'Send the body without compression.' },
  });
}

import { NetworkError, SecurityError } from '../network-errors.ts';
import { errorCode } from './disk-error.ts';
import { explainTlsError } from './tls-error.ts';

/** Converts a socket or server error to a NetworkError. @param operation what failed, with the address, for the error message */
export function toNetworkError(error: unknown, operation: string): NetworkError {
  if (error instanceof NetworkError) return error;
  const code = errorCode(error) ?? 'EIO';
  const tlsReason = explainTlsError(code, error);
  if (tlsReason !== undefined) return new SecurityError(code, `${operation}: ${tlsReason} (${code})`, { cause: error });
  return new NetworkError(code, `${operation}: ${reasonByErrorCode.get(code) ?? 'failed'} (${code})`, { cause: error });
}

const reasonByErrorCode = new Map([
  ['EACCES', 'permission denied'],
  ['EADDRINUSE', 'the port is in use'],
  ['EADDRNOTAVAIL', 'this machine does not have that address'],
  ['EAFNOSUPPORT', 'this machine does not support the address family'],
  ['EAI_AGAIN', 'the DNS server did not respond'],
  ['ECONNREFUSED', 'connection refused'],
  ['ECONNRESET', 'connection reset by the peer'],
  ['EHOSTUNREACH', 'host unreachable'],
  ['ENETUNREACH', 'network unreachable'],
  ['ENOTFOUND', 'unknown host name'],
  ['EPIPE', 'connection closed by the peer'],
  ['ETIMEDOUT', 'timed out'],
]);

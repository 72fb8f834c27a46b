import { type Address, formatAddress, type HostLookup, NetworkError } from '#platform';
import type { ApiVersionsResponse } from '#protocol/apis/api-versions.ts';

/**
 * Another broker of this cluster, as the destination of a request. A connection is used only after the destination broker has identified
 * itself on it.
 */
export interface Peer {
  /**
   * The expected broker id. 'anyone' skips the identity check. Use 'anyone' only to discover brokers at addresses whose broker ids are
   * unknown, such as the addresses in `--peers`.
   */
  readonly id: number | 'anyone';
  readonly address: Address;
}

/** Advice for a name that does not resolve. */
export const unknownHostAdvice = 'in Kubernetes, the headless service needs publishNotReadyAddresses: true';

/**
 * An error for an address that does not lead to the expected broker. The message is the same for each connection attempt, and can be shown
 * without further context.
 */
export class AddressError extends NetworkError {
  readonly problem: 'wrong broker' | 'unknown host' | 'failed lookup' | 'slow lookup';

  constructor(problem: AddressError['problem'], message: string, options?: ErrorOptions) {
    super('ECONNREFUSED', message, options);
    this.problem = problem;
  }
}

/** Returns the {@link AddressError} that has caused an error, or undefined. */
export function addressErrorOf(error: unknown): AddressError | undefined {
  for (let cause = error; cause instanceof NetworkError; cause = cause.cause) if (cause instanceof AddressError) return cause;
  return undefined;
}

/** Creates the error for an ApiVersions response with REBOOTSTRAP_REQUIRED, which means that the wrong broker has answered. */
export function wrongBrokerError({ id, address }: Peer, lookup: HostLookup | undefined, { responder }: ApiVersionsResponse): AddressError {
  // The id of the responding broker may be unknown. The field `responder` is our extension, which Apache Kafka does not send.
  const who =
    responder.nodeId < 0 ? 'another broker' : `broker ${responder.nodeId}${responder.isOtherCluster ? ' of another cluster' : ''}`;
  const resolved = resolvedAddresses(lookup);
  const where = resolved === undefined ? `at ${formatAddress(address)},` : `${formatAddress(address)} resolved to ${resolved}, where`;
  return new AddressError('wrong broker', `${where} ${who} answered instead of broker ${id}`);
}

/**
 * Creates the error for a DNS lookup that has failed or is still running. Returns undefined if the lookup has succeeded, or if there was no
 * lookup.
 */
export function lookupError(lookup: HostLookup | undefined, cause?: NetworkError): AddressError | undefined {
  if (lookup === undefined) return undefined;
  const { host, answer } = lookup;
  if (answer === undefined) return new AddressError('slow lookup', `the DNS lookup of ${host} is slow`);
  if ('addresses' in answer) return undefined;
  if (answer.errorCode === 'ENOTFOUND') return new AddressError('unknown host', `the name ${host} does not resolve`, { cause });
  return new AddressError('failed lookup', `the DNS lookup of ${host} failed (${answer.errorCode})`, { cause });
}

/** The IP addresses that a lookup has found, for messages. They are sorted, so that each attempt has the same message. */
export function resolvedAddresses(lookup: HostLookup | undefined): string | undefined {
  return lookup?.answer !== undefined && 'addresses' in lookup.answer ? lookup.answer.addresses.toSorted().join(' or ') : undefined;
}

import type { Scheduler } from '#platform';
import { UnauthenticatedBudget } from './admission.ts';
import { MemoryAccount, sharesPerAccount } from './memory-account.ts';
import { UnreadResponses } from './unread-responses.ts';

/** Requests up to this size are read even if the memory budget is used up, so that small requests always get through. */
export const smallRequestBytes = 64 * 1024;

const defaultDecompressionBytes = 80 * 1024 * 1024;

/** Enough for about 120 TLS handshakes and logins at the same time. */
const minUnauthenticatedBytes = 8 * 1024 * 1024;

/** The shares of one user in the accounts for Kafka's protocol. */
export type UserMemory = Pick<MemoryBudget, 'requests' | 'incomplete' | 'decoded' | 'responses'>;

/**
 * Memory budget of a broker for requests and responses. Kafka requests, Kafka responses and HTTP bodies have separate accounts, so that
 * none of them can block the others. Clients use only their {@link MemoryAccount.shareOf share} of each, so that no user can block another.
 */
export class MemoryBudget {
  /** Kafka requests, until they are handled or have nothing left to do but wait. */
  readonly requests: MemoryAccount;
  /** The received parts of large Kafka requests that have no reservation in `requests` yet. Nobody waits for this memory. */
  readonly incomplete: MemoryAccount;
  /** The objects that Kafka requests with long lists decode to. A request that waits here already holds memory of `requests`. */
  readonly decoded: MemoryAccount;
  /** Kafka responses, from reading the records until the client has received them. */
  readonly responses: MemoryAccount;
  /**
   * Closes connections if their responses take twice as much memory as one user's share of `responses`. A Fetch reserves its memory first,
   * but the size of other responses is known only when they exist.
   */
  readonly unread: UnreadResponses;
  /** Bodies of HTTP requests and responses. */
  readonly http: MemoryAccount;
  /** The connections of both protocols that have not logged in. They use no account. */
  readonly unauthenticated: UnauthenticatedBudget;
  /**
   * Decompression and recompression. It has its own account, because this work already holds memory of `requests` and must not wait for
   * more of it.
   */
  readonly decompression: MemoryAccount;

  /**
   * @param userBytes `queued.max.request.bytes`: the memory of one user for Kafka requests, Kafka responses and HTTP together
   * @param scheduler see {@link MemoryAccount}
   */
  constructor(userBytes: number, scheduler?: Scheduler, decompressionBytes = Math.max(userBytes, defaultDecompressionBytes)) {
    const accountOf = (part: number) => new MemoryAccount(userBytes * part * sharesPerAccount, scheduler);
    this.requests = accountOf(1 / 2);
    this.incomplete = accountOf(1 / 8);
    this.decoded = accountOf(1 / 4);
    this.responses = accountOf(1 / 4);
    this.unread = new UnreadResponses(userBytes / 2);
    this.http = accountOf(1 / 4);
    this.unauthenticated = new UnauthenticatedBudget(Math.max(userBytes / 2, minUnauthenticatedBytes));
    this.decompression = new MemoryAccount(decompressionBytes, scheduler);
  }

  ofUser(user: string): UserMemory {
    const { requests, incomplete, decoded, responses } = this;
    return {
      requests: requests.shareOf(user),
      incomplete: incomplete.shareOf(user),
      decoded: decoded.shareOf(user),
      responses: responses.shareOf(user),
    };
  }
}

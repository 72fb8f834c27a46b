import type { Scheduler } from '#platform';
import { LoginPlaces } from './admission.ts';
import { MemoryAccount, sharesPerAccount } from './memory-account.ts';
import { UnreadResponses } from './unread-responses.ts';

/** Requests up to this size are read even if the memory budget is used up, so that small requests always get through. */
export const smallRequestBytes = 64 * 1024;

/** Estimated memory of the objects that every request in progress has, such as its promises and timers. */
export const requestObjectBytes = 4 * 1024;

const defaultDecompressionBytes = 80 * 1024 * 1024;
const defaultLoginBytes = 128 * 1024 * 1024;

/** One user's shares of the memory accounts that the Kafka protocol uses. */
export type UserMemory = Pick<MemoryBudget, 'requests' | 'incomplete' | 'decoded' | 'waiting' | 'responses'>;

/**
 * Memory budget of a broker for requests and responses. Kafka requests, Kafka responses and HTTP bodies have separate accounts, so that
 * none of them can block the others. Each user can use only a {@link MemoryAccount.shareOf share} of each account, so that no user can
 * block another user.
 */
export class MemoryBudget {
  /** Memory for Kafka requests. A request releases its memory once it has been handled, or earlier if its handler is only waiting. */
  readonly requests: MemoryAccount;
  /**
   * Memory for the received parts of large Kafka requests that have no reservation in `requests` yet. Requests never queue for this
   * account.
   */
  readonly incomplete: MemoryAccount;
  /**
   * Memory for the decoded objects of Kafka requests with large arrays. A request that waits for this account already holds memory in
   * `requests`.
   */
  readonly decoded: MemoryAccount;
  /**
   * Memory for Kafka and HTTP requests in progress that are too small for a reservation. Requests never queue for this account. While it is
   * full, a connection has only one request in progress, and long polls of Kafka clients end early.
   */
  readonly waiting: MemoryAccount;
  /** Kafka responses, from reading the records until the client has received them. */
  readonly responses: MemoryAccount;
  /**
   * Limits the memory of unread responses to twice one user's share of `responses`, by closing connections. This limit is needed because
   * only Fetch responses reserve memory in advance. Other responses have no known size until they are built.
   */
  readonly unread: UnreadResponses;
  /** Bodies of HTTP requests and responses. */
  readonly http: MemoryAccount;
  /** Memory for Kafka and HTTP connections that have not logged in. These connections use none of the other accounts. */
  readonly logins: LoginPlaces;
  /**
   * Memory for decompression and recompression. It is a separate account, because the request already holds memory in `requests`, and must
   * not wait for that account again.
   */
  readonly decompression: MemoryAccount;

  /**
   * @param userBytes `queued.max.request.bytes`: the memory of one user for Kafka requests, Kafka responses and HTTP together
   * @param scheduler see {@link MemoryAccount}
   */
  constructor(
    userBytes: number,
    scheduler?: Scheduler,
    decompressionBytes = Math.max(userBytes, defaultDecompressionBytes),
    loginBytes = defaultLoginBytes,
  ) {
    const accountOf = (part: number) => new MemoryAccount(userBytes * part * sharesPerAccount, scheduler);
    this.requests = accountOf(1 / 2);
    this.incomplete = accountOf(1 / 8);
    this.decoded = accountOf(1 / 4);
    this.waiting = accountOf(1 / 4);
    this.responses = accountOf(1 / 4);
    this.unread = new UnreadResponses(userBytes / 2);
    this.http = accountOf(1 / 4);
    this.logins = new LoginPlaces(loginBytes);
    this.decompression = new MemoryAccount(decompressionBytes, scheduler);
  }

  ofUser(user: string): UserMemory {
    const { requests, incomplete, decoded, waiting, responses } = this;
    return {
      requests: requests.shareOf(user),
      incomplete: incomplete.shareOf(user),
      decoded: decoded.shareOf(user),
      waiting: waiting.shareOf(user),
      responses: responses.shareOf(user),
    };
  }
}

import type { Clock, Logger } from '#platform';
import type { MemoryBudget } from '#transport';
import type { HttpBackend } from '../backend.ts';
import type { ClusterControls } from '../cluster-controls.ts';
import type { HttpAccess } from '../security/access.ts';
import type { HttpAudit } from '../security/audit-logins.ts';
import type { HttpLogins } from '../security/authentication.ts';
import type { HttpLimits } from './http-limits.ts';
import type { RetryTimeouts } from './retry-timeouts.ts';

export interface HttpListenerOptions {
  backend: HttpBackend;
  clock: Clock;
  log: Logger;
  limits?: Partial<HttpLimits>;
  /** Maximum time that a request waits until the cluster is ready (default 5,000). */
  readyWaitMs?: number;
  retryTimeouts?: Partial<RetryTimeouts>;
  /** Each request waits for this promise before it runs. Used to simulate an unreachable broker. */
  gate?: () => Promise<void>;
  /** Memory for request and response bodies. Default: the memory budget of the broker. */
  memory?: MemoryBudget;
  /** Verifies the logins of clients. Default: the users of the broker. */
  logins?: HttpLogins | undefined;
  /** The log to which client logins are written. Default: the audit log of the broker. */
  audit?: HttpAudit['log'];
  /** Host names and browser origins that requests may use, in addition to the defaults. */
  access?: HttpAccess;
  /** Lets users stop and isolate brokers. By default, the HTTP API has no routes for this. */
  controls?: ClusterControls | undefined;
}

import type { Logger } from '#platform';
import type { CallerIdentity, MemoryAccount } from '#transport';
import type { ClusterControls } from '../cluster-controls.ts';
import type { RouteContext } from '../routes/context.ts';
import type { SchemaRegistry } from '../schemas/schema-registry.ts';
import type { ClientQuota } from '../server/client-quota.ts';
import type { RequestBody } from '../server/request-body.ts';
import type { Tickets } from '../tickets/tickets.ts';

/** Services for the routes of the HTTP API v1. The routes must also work in the gateway, in front of any Kafka cluster. */
export interface V1Context extends RouteContext {
  readonly client: CallerIdentity;
  readonly quota: ClientQuota;
  /** The body, for raw routes without the schema `body`. */
  readonly body: RequestBody;
  readonly log: Logger;
  /** Memory budget for the bodies of requests and responses. */
  readonly memory: MemoryAccount;
  readonly tickets: Tickets;
  /** Whether this port checks the passwords and tokens of clients. */
  readonly acceptsLogins: boolean;
  /** Undefined if the broker was started with the command `broker`. */
  readonly controls: ClusterControls | undefined;
  /** Undefined if no registry is configured. */
  readonly schemas: SchemaRegistry | undefined;
}

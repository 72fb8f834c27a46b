import type { Address, Clock } from '#platform';
import { type Access, type AclOperation, type AclResourceType, type ErrorName, KafkaError, type Resource } from '#protocol';
import type { Authorizer } from '#security';
import { anonymous, brokerIdOf, type CallerIdentity, type ClientConnection, type LiveLogin, type Principal } from '#transport';

const asFilter = { isFilter: true } as const;

/** The sender of a request: its principal, client id and address, and what it may do. */
export class Caller {
  readonly principal: Principal;
  /** The client id in the request header. */
  readonly clientId: string | null;
  /** The client's address; undefined for requests that this broker sends to itself. */
  readonly remote: Address | undefined;
  /** The address of this broker that the client connected to. */
  readonly local: Address | undefined;
  /** The client's connection; undefined if another broker forwarded the request, or if it came over HTTP. */
  readonly connection: ClientConnection | undefined;
  readonly #login: LiveLogin | undefined;
  readonly #authorizer: Authorizer;

  constructor(caller: CallerIdentity, authorizer: Authorizer) {
    this.principal = caller.principal ?? anonymous;
    this.clientId = caller.clientId;
    this.remote = caller.remote;
    this.local = caller.local;
    this.connection = caller.connection;
    this.#login = caller.login;
    this.#authorizer = authorizer;
  }

  /** Creates the caller for a request on a client connection. */
  static of(connection: ClientConnection, clientId: string | null, authorizer: Authorizer): Caller {
    const { principal, remote, local } = connection;
    return new Caller({ principal, clientId, remote, local, connection }, authorizer);
  }

  /** Id of the broker that sent the request; undefined for clients. */
  get brokerId(): number | undefined {
    return brokerIdOf(this.principal);
  }

  /** Whether the login of the caller is still valid. A handler that has waited must check this before it returns records. */
  get hasValidLogin(): boolean {
    return this.connection === undefined ? this.#login?.whyInvalid() === undefined : hasValidLogin(this.connection);
  }

  /** Whether the caller is authorized for an operation on a resource. A denial is written to the audit log. */
  may(operation: AclOperation, resource: Resource): boolean {
    return this.#authorizer.may(this.principal, this.remote?.host ?? '', operation, resource);
  }

  /** Like {@link may}, but a denial is not written to the audit log. Use it when the result only filters a list or a bit field. */
  mayAsFilter(operation: AclOperation, resource: Resource): boolean {
    return this.#authorizer.may(this.principal, this.remote?.host ?? '', operation, resource, asFilter);
  }

  /** Whether the caller is authorized for an operation on at least one resource of a type (KIP-679). */
  mayOnAny(operation: AclOperation, resourceType: AclResourceType): boolean {
    return this.#authorizer.mayOnAny(this.principal, this.remote?.host ?? '', operation, resourceType);
  }

  /**
   * Checks that the caller is authorized for an operation on a resource.
   * @throws KafkaError TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED, TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
   * DELEGATION_TOKEN_AUTHORIZATION_FAILED or CLUSTER_AUTHORIZATION_FAILED
   */
  authorize(operation: AclOperation, resource: Resource): void {
    if (this.may(operation, resource)) return;
    const { type, name } = this.principal;
    // Do not name the resource in the error, because the client may have sent only the resource's id and must not learn its name.
    const needed = `${operation.toUpperCase().replaceAll('-', '_')} on ${describeType(resource)}`;
    throw new KafkaError(authorizationErrorFor(resource), `${type}:${name} is not authorized: the request needs ${needed}`);
  }

  /** Checks that the caller has the access that an API requires. @throws KafkaError CLUSTER_AUTHORIZATION_FAILED */
  authorizeApi(access: Access): void {
    if (access === 'anyone' || access === 'per resource') return;
    this.authorize(access === 'broker' ? 'cluster-action' : (access.slice(0, -' cluster'.length) as AclOperation), 'cluster');
  }
}

/** Whether the login of a connection is still valid. Brokers stay logged in, even if their certificate expires. */
export function hasValidLogin({ login, principal }: ClientConnection): boolean {
  return login?.whyInvalid() === undefined || brokerIdOf(principal) !== undefined;
}

function describeType(resource: Resource): string {
  if (resource === 'cluster') return 'the cluster';
  if ('topic' in resource) return 'the topic';
  if ('group' in resource) return 'the group';
  return 'transactionalId' in resource ? 'the transactional id' : 'the delegation token';
}

function authorizationErrorFor(resource: Resource): ErrorName {
  if (resource === 'cluster') return 'CLUSTER_AUTHORIZATION_FAILED';
  if ('topic' in resource) return 'TOPIC_AUTHORIZATION_FAILED';
  if ('group' in resource) return 'GROUP_AUTHORIZATION_FAILED';
  return 'transactionalId' in resource ? 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED' : 'DELEGATION_TOKEN_AUTHORIZATION_FAILED';
}

/** A client whose request is waiting. `connection` is undefined if the request was forwarded, or came over HTTP. */
export interface WaitingClient {
  readonly clock: Clock;
  readonly connection: ClientConnection | undefined;
}

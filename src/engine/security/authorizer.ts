import type { AclOperation, AclResourceType, Resource } from '#protocol';
import type { Principal } from '#transport';

/** Decides what clients may do. */
export interface Authorizer {
  /**
   * Whether a client may do an operation on a resource.
   * @param host the client's IP address
   * @param options.isFilter true if the caller only filters a list with the result. Denials are then missing from the audit log
   */
  may(principal: Principal, host: string, operation: AclOperation, resource: Resource, options?: { readonly isFilter?: boolean }): boolean;
  /** Whether a client may do an operation on at least one resource of a type (KIP-679). */
  mayOnAny(principal: Principal, host: string, operation: AclOperation, resourceType: AclResourceType): boolean;
  /** Whether the decisions about a client depend on ACLs. Its requests must then wait until this broker has caught up with the metadata. */
  needsAcls(principal: Principal): boolean;
}

/** Authorizer of a broker without `authorizer.class.name`: every client has full access. */
export const openAuthorizer: Authorizer = { may: () => true, mayOnAny: () => true, needsAcls: () => false };

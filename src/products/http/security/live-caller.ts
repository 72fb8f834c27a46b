import type { AclOperation, Resource } from '#protocol';
import { checkLogin, type LiveLogin } from '#transport';
import type { ClientRights } from '../backend.ts';
import { httpProblemOfException } from '../errors/problem.ts';

/**
 * The current permissions of an HTTP client. A request can run for hours, and its access can be revoked at any time. So every reader and
 * writer of records checks the permissions for each batch. A writer checks right before it writes. A reader checks right before it delivers
 * records, with no wait in between.
 */
export interface LiveCaller {
  /**
   * Checks the login and the ACLs as they are now. In a gateway, it checks only the login, because the brokers check the ACLs.
   * @throws HttpProblem 401 or 403
   */
  authorize(operation: AclOperation, resource: Resource): void;
  /** Whether the client may see a resource in a list. A gateway checks only the login, because the brokers filter their responses. */
  mayAsFilter(operation: AclOperation, resource: Resource): boolean;
}

/** @param rights the client's ACL permissions; undefined in a gateway */
export function createLiveCaller(rights: ClientRights | undefined, login: LiveLogin | undefined): LiveCaller {
  return {
    authorize(operation, resource) {
      try {
        checkLogin(login);
        rights?.authorize(operation, resource);
      } catch (error) {
        throw httpProblemOfException(error, 'read', 'this broker');
      }
    },
    mayAsFilter: (operation, resource) => login?.whyInvalid() === undefined && (rights?.mayAsFilter(operation, resource) ?? true),
  };
}

import { readConfig } from '#metadata';

/** The roles of a node (`process.roles`). A node has at least one of them. */
export interface Roles {
  /** Whether the node registers as a broker. Otherwise it gets no partitions, and clients do not see it. */
  readonly isBroker: boolean;
  /** Whether the node can form a cluster. Otherwise it waits for its peers, and follows their metadata log as an observer. */
  readonly isController: boolean;
}

/** Reads `process.roles`. Without the setting, a node has both roles. */
export function rolesOf(properties: ReadonlyMap<string, string> | undefined): Roles {
  const roles = readConfig('broker', properties, 'process.roles');
  const has = (role: string) => roles.length === 0 || roles.includes(role);
  return { isBroker: has('broker'), isController: has('controller') };
}

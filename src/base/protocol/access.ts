/** ACL operations, named as in Kafka's AclOperation. */
export type AclOperation =
  | 'read'
  | 'write'
  | 'create'
  | 'delete'
  | 'alter'
  | 'describe'
  | 'cluster-action'
  | 'describe-configs'
  | 'alter-configs'
  | 'idempotent-write'
  | 'create-tokens'
  | 'describe-tokens'
  | 'two-phase-commit';

/** A resource that ACLs protect. */
export type Resource =
  | 'cluster'
  | { readonly topic: string }
  | { readonly group: string }
  | { readonly transactionalId: string }
  | { readonly delegationToken: string }
  | { readonly user: string };

/** Kafka's name of the only resource of the type `cluster`. */
export const clusterResourceName = 'kafka-cluster';

/**
 * The permission that a caller needs to use an API:
 * - `anyone`: none
 * - `broker`: CLUSTER_ACTION on the cluster, which only brokers have
 * - `alter cluster`, `describe cluster` and so on: permission for this operation on the cluster
 * - `per resource`: the request handler checks each topic, group or transactional id in the request
 */
export type Access = 'anyone' | 'broker' | 'per resource' | `${AclOperation} cluster`;

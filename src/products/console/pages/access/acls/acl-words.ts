import type { Acl } from '#http/client/index.ts';

type Operation = Acl['operation'];

/** Descriptions of the operations, by resource type. `%` is the name of the resource. */
const meanings: Readonly<Record<string, Partial<Record<Operation, string>>>> = {
  topic: {
    all: 'do everything with %',
    read: 'read records of %',
    write: 'write records to %',
    create: 'create %',
    delete: 'delete %, with all records',
    alter: 'add partitions to %',
    describe: 'see the partitions of %',
    'describe-configs': 'see the settings of %',
    'alter-configs': 'change the settings of %',
  },
  group: {
    all: 'do everything with %',
    read: 'join %, and commit its offsets',
    describe: 'see the members and offsets of %',
    delete: 'delete %',
    'describe-configs': 'see the settings of %',
    'alter-configs': 'change the settings of %',
  },
  cluster: {
    all: 'do everything with %',
    create: 'create any topic',
    alter: 'change users, ACLs and replicas',
    describe: 'see brokers, users and ACLs',
    'cluster-action': 'act as a broker',
    'describe-configs': 'see quotas and the settings of brokers',
    'alter-configs': 'change quotas and the settings of brokers',
    'idempotent-write': 'use idempotent producers',
  },
  transactionalId: {
    all: 'do everything with %',
    write: 'write transactions with %',
    describe: 'see the transactions of %',
    'two-phase-commit': 'use two-phase commits with %',
  },
};

const resourceNames: Readonly<Record<string, readonly [one: string, many: string]>> = {
  topic: ['topic', 'topics'],
  group: ['group', 'groups'],
  transactionalId: ['transactional id', 'transactional ids'],
  delegationToken: ['delegation token', 'delegation tokens'],
  user: ['user', 'users'],
};

/** The types of resources for which the console can create ACLs. */
export const resourceTypes = { topic: 'Topic', group: 'Group', transactionalId: 'Transactional id', cluster: 'Cluster' };

/** The operations of a type of resource, with what each allows. */
export function operationsOf(resourceType: string): Record<string, string> {
  const [one = 'the cluster'] = resourceNames[resourceType] ?? [];
  const entries = Object.entries(meanings[resourceType] ?? {});
  return Object.fromEntries(entries.map(([operation, text]) => [operation, `${toConstant(operation)}: ${text.replace('%', one)}`]));
}

/** Says what an ACL does: `alice can write records to all topics that start with orders-.` */
export function describeAcl({ principal, permission, operation, host, ...resource }: Acl): string {
  const meaning = meanings[resource.resourceType]?.[operation] ?? `use ${toConstant(operation)} on %`;
  const can = permission === 'allow' ? 'can' : 'cannot';
  const from = host === '*' ? '' : ` from ${host}`;
  return `${formatPrincipal(principal)} ${can} ${meaning.replace('%', () => describeResource(resource))}${from}.`;
}

export function formatPrincipal(principal: string): string {
  return principal === 'User:*' ? 'Everyone' : principal.replace(/^User:/, '');
}

export function describeResource({
  resourceType,
  resourceName,
  patternType,
}: Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'>): string {
  if (resourceType === 'cluster') return 'the cluster';
  const [one, many] = resourceNames[resourceType] ?? [resourceType, resourceType];
  if (patternType === 'prefixed') return `all ${many} that start with ${resourceName}`;
  return resourceName === '*' ? `all ${many}` : `${one} ${resourceName}`;
}

/** Formats an operation as in the documentation of Kafka: `ALTER_CONFIGS`. */
export function toConstant(operation: string): string {
  return operation.toUpperCase().replaceAll('-', '_');
}

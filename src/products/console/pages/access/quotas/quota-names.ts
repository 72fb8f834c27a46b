import { formatBytes } from '#text';

export type QuotaClients = Readonly<Partial<Record<'user' | 'client-id' | 'ip', string | null>>>;

interface QuotaKind {
  readonly label: string;
  readonly unit: string;
  format(value: number): string;
}

const formatRate = (value: number) => `${formatBytes(value)}/s`;

/** The quotas of Kafka, by name. */
export const quotaKinds: Readonly<Record<string, QuotaKind>> = {
  producer_byte_rate: { label: 'Writes', unit: 'bytes per second', format: formatRate },
  consumer_byte_rate: { label: 'Reads', unit: 'bytes per second', format: formatRate },
  request_percentage: { label: 'Request time', unit: 'percent', format: (value) => `${value} %` },
  controller_mutation_rate: { label: 'New and deleted partitions', unit: 'per second', format: (value) => `${value}/s` },
  connection_creation_rate: { label: 'New connections', unit: 'per second', format: (value) => `${value}/s` },
};

export function formatQuota(name: string, value: number): string {
  const kind = quotaKinds[name];
  return kind === undefined ? `${name}: ${value}` : `${kind.label}: ${kind.format(value)}`;
}

const clientNames = { user: 'user', 'client-id': 'client id', ip: 'IP address' } as const;

/**
 * Describes the clients of a quota, such as `User alice, client id reports`. `Each user` means the default quota, for users without their
 * own quota.
 */
export function describeClients(clients: QuotaClients): string {
  const parts = (Object.keys(clientNames) as (keyof typeof clientNames)[]).flatMap((type) => {
    const name = clients[type];
    return name === undefined ? [] : [name === null ? `each ${clientNames[type]}` : `${clientNames[type]} ${name}`];
  });
  const text = parts.join(', ');
  return text.charAt(0).toUpperCase() + text.slice(1);
}

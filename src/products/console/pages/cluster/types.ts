import type { api } from '../../api.ts';

export type Cluster = Awaited<ReturnType<typeof api.getCluster>>;

export type BrokerFaults = Awaited<ReturnType<typeof api.listFaults>>['brokers'][number];

export type LogDir = NonNullable<Awaited<ReturnType<typeof api.getBroker>>['logDirs']>[number];

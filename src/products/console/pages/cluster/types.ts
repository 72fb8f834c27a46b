import type { api } from '../../api.ts';

export type Cluster = Awaited<ReturnType<typeof api.getCluster>>;

export type { BrokerFaults } from '../../connection/broker-state.tsx';

export type LogDir = NonNullable<Awaited<ReturnType<typeof api.getBroker>>['logDirs']>[number];

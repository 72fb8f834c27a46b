import type { api } from '../../api.ts';

export type Goals = Awaited<ReturnType<typeof api.getGoals>>;

export type Plan = Awaited<ReturnType<typeof api.balanceCluster>>;

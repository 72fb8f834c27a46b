import type { BrokerFaults, Cluster } from '../types.ts';

/** Whether the metadata quorum loses its majority if this broker fails, too. */
export function losesController(
  broker: number,
  { brokers, quorum: { voters } }: { brokers: Pick<Cluster['brokers'][number], 'id' | 'fenced'>[]; quorum: { voters: { node: number }[] } },
  faults: readonly BrokerFaults[],
): boolean {
  const isUp = (id: number) => {
    const own = faults.find((each) => each.broker === id);
    return own?.state === 'running' && !own.isolated && brokers.some((each) => each.id === id && !each.fenced);
  };
  const remaining = voters.filter(({ node }) => node !== broker && isUp(node)).length;
  return remaining <= voters.length / 2;
}

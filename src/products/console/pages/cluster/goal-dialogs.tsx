import type { JSX } from 'preact';
import { api } from '../../api.ts';
import { PlanDialog } from '../../components/goals/plan-dialog.tsx';
import { connectedBrokers } from '../../connection/connection.ts';

export function RetireDialog({ broker }: { readonly broker: number }): JSX.Element {
  return (
    <PlanDialog
      title={`Retire broker ${broker}`}
      action="Retire"
      isDangerous
      goal={String(broker)}
      send={(options, allowFewerReplicas, request) => api.retireBroker({ broker, allowFewerReplicas, ...options }, request)}
      fewerReplicas={(plan) => plan.fewerReplicas}
      facts={(plan) => ({ fewerReplicas: String(plan.fewerReplicas.map(({ topic, to }) => `${topic}:${to}`)) })}
      isApplied={() => api.getGoals().then(({ retiring, retired }) => [...retiring, ...retired].includes(broker))}
    >
      <p>
        The controller moves the replicas and the vote of this broker to others, and then removes it from the cluster. Keep it running until
        then, if you can.
      </p>
      {connectedBrokers().own?.id === broker && (
        <p class="notice">This page was loaded from broker {broker}. When it is retired, the page links to the other brokers.</p>
      )}
    </PlanDialog>
  );
}

export function BalanceDialog(): JSX.Element {
  return (
    <PlanDialog
      title="Balance the cluster"
      action="Balance"
      goal="balance"
      send={(options, _, request) => api.balanceCluster(options, request)}
      isApplied={async () => (await api.getGoals()).balance}
    >
      <p>The controller spreads replicas, leaders and bytes over all brokers and racks, with few moves. Clients keep working.</p>
    </PlanDialog>
  );
}

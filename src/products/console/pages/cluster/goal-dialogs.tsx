import type { JSX } from 'preact';
import { api } from '../../api.ts';
import { PlanDialog, type PlanDialogProps } from '../../components/goals/plan-dialog.tsx';
import { connectedBrokers } from '../../connection/connection.ts';

type Callbacks = Pick<PlanDialogProps, 'onStarted' | 'onClose'>;

export function RetireDialog({ broker, ...callbacks }: Callbacks & { readonly broker: number }): JSX.Element {
  return (
    <PlanDialog
      title={`Retire broker ${broker}`}
      action="Retire"
      isDangerous
      goal={String(broker)}
      send={(options, allowFewerReplicas, signal) => api.retireBroker({ broker, allowFewerReplicas, ...options }, signal && { signal })}
      fewerReplicas={(plan) => plan.fewerReplicas}
      {...callbacks}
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

export function BalanceDialog(callbacks: Callbacks): JSX.Element {
  return (
    <PlanDialog
      title="Balance the cluster"
      action="Balance"
      goal="balance"
      send={(options, _, signal) => api.balanceCluster(options, signal && { signal })}
      {...callbacks}
    >
      <p>The controller spreads replicas, leaders and bytes over all brokers and racks, with few moves. Clients keep working.</p>
    </PlanDialog>
  );
}

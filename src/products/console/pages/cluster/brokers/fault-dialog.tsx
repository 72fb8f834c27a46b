import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../../../api.ts';
import { Dialog } from '../../../components/dialog.tsx';
import { TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { formatCountOf } from '../../../format.ts';
import type { BrokerFaults, Cluster } from '../types.ts';

const failures = {
  stop: {
    title: 'Stop',
    text: 'Shuts the broker down cleanly. Other brokers take over its partitions first, so most clients only reconnect. The broker stays down until you recover it.',
    done: 'is stopping',
  },
  pause: {
    title: 'Pause',
    text: 'Freezes the process. Connections stay open, but requests get no response until they time out. Other brokers take over the partitions after a few seconds.',
    done: 'is paused',
  },
  isolate: {
    title: 'Isolate',
    text: 'Cuts the broker off from the network. It keeps running, but cannot reach clients or other brokers. To clients, it looks like a paused broker.',
    done: 'is isolated',
  },
  slow: {
    title: 'Slow down',
    text: 'Delays everything that the broker receives, so requests take longer. Writes to partitions on other brokers are also slower, because they wait for its replicas.',
    done: 'is slowed down',
  },
} as const;
type Failure = keyof typeof failures;

export interface FaultDialogProps {
  readonly broker: number;
  readonly cluster: Cluster | undefined;
  readonly faults: readonly BrokerFaults[];
}

/** Lets developers watch how their clients react to the failure of a broker. */
export function FaultDialog({ broker, cluster, faults }: FaultDialogProps): JSX.Element {
  const [failure, choose] = useState<Failure>('stop');
  const [delay, setDelay] = useState('200');
  const leaders = cluster?.brokers.find(({ id }) => id === broker)?.leaders;
  const change = {
    stop: { state: 'stopped' },
    pause: { state: 'paused' },
    isolate: { isolated: true },
    slow: { delayMs: Number(delay) },
  } as const;
  const submit = async () => {
    await api.injectFaults({ broker, ...change[failure] });
    notify(`Broker ${broker} ${failures[failure].done}.`);
  };
  return (
    <Dialog
      title={`Inject failure into broker ${broker}`}
      action={failures[failure].title}
      isComplete={failure !== 'slow' || Number(delay) > 0}
      submit={submit}
    >
      <fieldset class="failures">
        <legend>
          See how your clients react.{leaders ? ` The broker leads ${formatCountOf(leaders, 'partition')}.` : ''} To end the failure, press
          "Recover".
        </legend>
        {Object.entries(failures).map(([name, { title, text }]) => (
          <label key={name}>
            <input type="radio" name="failure" value={name} checked={name === failure} onChange={() => choose(name as Failure)} />
            <span>
              <strong>{title}</strong>
              <br />
              {text}
            </span>
          </label>
        ))}
      </fieldset>
      {failure === 'slow' && (
        <TextField label="Delay in milliseconds" type="number" min={1} max={60_000} value={delay} onChange={setDelay} />
      )}
      {failure !== 'slow' && cluster !== undefined && losesController(broker, cluster, faults) && (
        <p class="notice warning">
          The cluster will have no controller, because most voters will be down. It cannot elect new leaders, so the partitions of this
          broker are unavailable until you recover one of the voters.
        </p>
      )}
    </Dialog>
  );
}

/** Whether the metadata quorum loses its majority if this broker fails, too. */
function losesController(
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

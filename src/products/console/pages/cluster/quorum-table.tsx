import type { JSX } from 'preact';
import { DataTable } from '../../components/data-table.tsx';
import { isDown } from '../../connection/health.tsx';
import { formatCount } from '../../format.ts';
import { useHealth } from '../../server.ts';
import type { Cluster } from './types.ts';

type Member = Cluster['quorum']['voters'][number] & { readonly isVoter: boolean };

/** The replicas of the metadata log. Voters elect the controller among them. */
export function QuorumTable({ cluster: { controller, quorum } }: { cluster: Cluster }): JSX.Element {
  const health = useHealth();
  // A broker that has lost its data rejoins the quorum with a new metadata log. For a few minutes, the quorum also still lists the broker's
  // old log.
  const isOldLog = ({ node, logEndOffset }: Cluster['quorum']['observers'][number]) =>
    quorum.voters.some((voter) => voter.node === node && Number(voter.logEndOffset) > Number(logEndOffset));
  const members = [
    ...quorum.voters.map((voter) => ({ ...voter, isVoter: true })),
    ...quorum.observers.filter((observer) => !isOldLog(observer)).map((observer) => ({ ...observer, isVoter: false })),
  ];
  return (
    <>
      <h2>Metadata quorum</h2>
      <p class="muted">
        The voters elect the controller, which manages topics and brokers. A majority of the voters must be up. Leader epoch{' '}
        {formatCount(quorum.leaderEpoch)}, high watermark {formatCount(quorum.highWatermark)}.
      </p>
      <DataTable<Member>
        label="Metadata quorum"
        rows={members}
        keyOf={({ node, directory }) => `${node} ${directory}`}
        columns={[
          { title: 'Broker', render: ({ node }) => node },
          {
            title: 'Role',
            class: 'wide',
            render: ({ node, isVoter }) =>
              `${node === controller ? 'Controller' : isVoter ? 'Voter' : 'Observer'}${isDown(health, node) ? ', down' : ''}`,
          },
          { title: 'End offset', isNumber: true, render: ({ logEndOffset }) => formatCount(logEndOffset) },
          { title: 'Lag', isNumber: true, render: ({ node, lag }) => (isDown(health, node) ? '-' : formatCount(lag)) },
        ]}
      />
    </>
  );
}

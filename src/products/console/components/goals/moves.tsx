import type { JSX } from 'preact';
import { formatBytes } from '#text';
import { formatCount } from '../../format.ts';
import { DataTable } from '../data-table.tsx';
import type { Plan } from './types.ts';

type Move = Plan['moves'][number] & { readonly copiedBytes?: number | string };

const maxRows = 100;

/** A collapsible list of replica moves. @param count the total number of moves, because `moves` may contain only the first few */
export function MoveTable({ label, moves, count }: { label: string; moves: readonly Move[]; count: number }): JSX.Element | null {
  if (moves.length === 0) return null;
  const rows = moves.slice(0, maxRows);
  return (
    <details class="moves">
      <summary>
        {label} ({rows.length < count ? `the first ${rows.length} of ${formatCount(count)}` : count})
      </summary>
      <DataTable<Move>
        label={label}
        rows={rows}
        keyOf={({ topic, partition }) => `${topic} ${partition}`}
        columns={[
          { title: 'Partition', class: 'long', render: ({ topic, partition }) => `${topic}-${partition}` },
          { title: 'From brokers', render: ({ from }) => from.join(', ') },
          { title: 'To brokers', render: ({ to }) => to.join(', ') },
          {
            title: 'Data',
            isNumber: true,
            render: ({ bytes, copiedBytes }) =>
              `${copiedBytes === undefined ? '' : `${formatBytes(copiedBytes)} of `}${formatBytes(bytes)}`,
          },
        ]}
      />
    </details>
  );
}

/** Says why the controller cannot continue. */
export function Obstacles({ obstacles }: Pick<Plan, 'obstacles'>): JSX.Element | null {
  if (obstacles.length === 0) return null;
  return (
    <div class="notice warning">
      <ul aria-label="Obstacles">
        {obstacles.map(({ message }) => (
          <li key={message}>{message}</li>
        ))}
      </ul>
    </div>
  );
}

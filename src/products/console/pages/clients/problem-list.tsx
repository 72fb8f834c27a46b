import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatCountOf, formatDuration, formatTime } from '../../format.ts';
import { ClientName } from './client-name.tsx';
import { hostOf, type Problem } from './problems.ts';

/** Number of problems shown at first. It is low, so that the connected clients stay on the first screen. */
const firstProblems = 3;
/** Number of clients that are listed in a problem. */
const shownClients = 3;

/** Recent problems, each with an explanation. */
export function ProblemList({ problems }: { problems: readonly Problem[] }): JSX.Element {
  const [showsAll, setShowsAll] = useState(false);
  const hidden = showsAll ? 0 : problems.length - firstProblems;
  return (
    <section aria-labelledby="problems">
      <h2 id="problems">Problems</h2>
      {problems.length === 0 ? (
        <p class="muted">No client had a problem in the last 15 minutes.</p>
      ) : (
        <ul class="problems">
          {problems.slice(0, showsAll ? undefined : firstProblems).map((problem) => (
            <li key={problem.key} class={`notice ${problem.isTemporary ? 'warning' : 'bad'}`}>
              <ProblemDetails {...problem} />
            </li>
          ))}
        </ul>
      )}
      {hidden > 0 && (
        <button type="button" onClick={() => setShowsAll(true)}>
          Show {formatCountOf(hidden, 'more problem')}
        </button>
      )}
    </section>
  );
}

function ProblemDetails({ title, text, lastAt, count, clients, address, error, message, topic, isTemporary }: Problem): JSX.Element {
  return (
    <>
      <div class="problem-title">
        <strong>{title}</strong>
        {isTemporary && <span class="badge warning">Temporary</span>}
        <time class="muted" title={formatTime(lastAt)}>
          {formatDuration(Math.max(0, Math.round((Date.now() - lastAt) / 1000)))} ago{count > 1 && `, ${count.toLocaleString('en')} times`}
        </time>
      </div>
      {message !== undefined && <p>The broker's reason: {message}</p>}
      {text !== undefined && <p>{text}</p>}
      <div class="problem-clients muted">
        {clients.slice(0, shownClients).map((client) => (
          <div key={`${client.clientId} ${client.address}`}>
            <ClientName client={client} />
            {client.user !== null && `, user ${client.user}`}, {hostOf(client.address)}
          </div>
        ))}
        {clients.length > shownClients && <div>and {formatCountOf(clients.length - shownClients, 'more client')}</div>}
        {clients.length === 0 && address}
        {error !== undefined && (
          <div>
            <code>{error}</code>
            {topic !== undefined && ` for topic ${topic}`}
          </div>
        )}
      </div>
    </>
  );
}

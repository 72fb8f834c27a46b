import type { JSX } from 'preact';
import { formatBytes } from '#text';
import { api, useLoad } from '../../api.ts';
import { ErrorNotice } from '../../components/error-notice.tsx';
import { FactList } from '../../components/fact-list.tsx';
import { formatDuration, formatTime } from '../../format.ts';
import { Section } from './section.tsx';

const refreshMs = 10_000;

const badges = {
  starting: { text: 'Starting', class: 'badge' },
  current: { text: 'Current', class: 'badge good' },
  stale: { text: 'Stale', class: 'badge bad' },
  damaged: { text: 'Damaged', class: 'badge warning' },
} as const;

/** The state of the backup. Shows nothing in a cluster without a bucket. */
export function BackupCard(): JSX.Element | null {
  const { data, error, reload } = useLoad((signal) => api.getBackup({}, { signal }), [], { everyMs: refreshMs });
  if (data === undefined || data.state === 'off') return null;
  const { state, bucket, ageMs, oldestPointMs, storedBytes, problem, damage, brokers } = data;
  const forecasts = brokers.flatMap(({ diskFullInMs }) => diskFullInMs ?? []);
  const facts = {
    Age: ageMs === null ? 'No restore point' : formatDuration(ageMs / 1000),
    'Oldest point': oldestPointMs === null ? '-' : formatTime(oldestPointMs).replace(/\.\d+$/, ''),
    Size: formatBytes(storedBytes),
    ...(forecasts.length > 0 && { 'First disk full in': formatDuration(Math.min(...forecasts) / 1000) }),
  };
  return (
    <div class="overview-section">
      <Section title="Backup" action={null}>
        <ErrorNotice error={error} retry={reload} />
        <section class="card overview-backup" aria-label="Backup">
          <strong>{bucket}</strong> <span class={badges[state].class}>{badges[state].text}</span>
          <FactList facts={facts} />
          {problem !== null && <p class="muted">No new restore point: {problem}.</p>}
          {brokers.map(
            ({ id, problem: own }) =>
              own !== null && (
                <p key={id} class="muted">
                  Broker {id} {own}.
                </p>
              ),
          )}
          {damage.length > 0 && <p class="muted">{damage[0]}.</p>}
        </section>
      </Section>
    </div>
  );
}

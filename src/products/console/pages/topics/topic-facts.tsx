import type { JSX } from 'preact';
import { explainSetting, formatBytes } from '#text';
import { api, useLoad } from '../../api.ts';
import { formatCountOf, formatMaxRecords } from '../../format.ts';
import { Link, pathOf } from '../../router.tsx';
import { TopicSchemas } from './topic-schemas.tsx';
import type { Topic } from './types.ts';

export interface TopicFactsProps {
  readonly topic: string;
  /** Undefined until the first response. */
  readonly data: Topic | undefined;
  /** The component reloads the retention settings whenever this number changes. */
  readonly version: number;
}

/** One line about a topic: its partitions, replicas, records, size, retention and schemas. */
export function TopicFacts({ topic, data, version }: TopicFactsProps): JSX.Element {
  const { data: settings } = useLoad((signal) => api.getTopicConfig({ topic }, { signal }), [topic], { reloadOn: version });
  const values = Object.fromEntries((settings?.config ?? []).map(({ name, value }) => [name, value ?? '']));
  const facts = [
    ...(data === undefined
      ? []
      : [
          formatCountOf(data.partitions, 'partition'),
          formatCountOf(data.replicationFactor, 'replica'),
          formatMaxRecords(data.records),
          formatBytes(data.bytes),
        ]),
  ];
  return (
    <ul class="topic-facts" aria-label="About the topic">
      {facts.map((fact) => (
        <li key={fact}>{fact}</li>
      ))}
      {settings !== undefined && (
        <li>
          {values['cleanup.policy']?.includes('compact') ? (
            <Link to={`${pathOf('topics', topic, 'records')}?from=keys`}>{describeRetention(values)}</Link>
          ) : (
            describeRetention(values)
          )}
        </li>
      )}
      <TopicSchemas topic={topic} />
    </ul>
  );
}

/** Says in words which records the brokers delete. */
function describeRetention(values: Readonly<Record<string, string>>): string {
  const policy = values['cleanup.policy'] ?? '';
  const limits = [
    { name: 'retention.ms', text: 'for ' },
    { name: 'retention.bytes', text: 'up to ' },
  ].flatMap(({ name, text }) => {
    const value = values[name] ?? '-1';
    return Number(value) < 0 ? [] : [`${text}${explainSetting(name, value) ?? `${value}${name.endsWith('.ms') ? ' ms' : ' B'}`}`];
  });
  const kept = limits.length === 0 ? 'forever' : `${limits.join(', ')}${limits.length > 1 ? ' per partition' : ''}`;
  if (!policy.includes('compact')) return `Keeps records ${kept}`;
  return `Keeps the latest record of each key${policy.includes('delete') ? ` ${kept}` : ''}`;
}

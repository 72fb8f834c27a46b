import type { JSX } from 'preact';
import { KafkaHttpError } from '#http/client/index.ts';
import { api, useLoad } from '../../api.ts';
import { DataTable } from '../../components/data-table.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { formatCountOf } from '../../format.ts';
import { orIfMissing, registry, type SubjectVersion } from '../../registry.ts';
import { Link, pathOf } from '../../router.tsx';
import { describeValidation, type SubjectTopic, topicOfSubject } from './subject-topics.ts';
import type { VersionViewProps } from './versions.tsx';

/** Maximum number of subjects whose topics are loaded. Each needs a request. */
const maxSubjects = 50;

interface Use extends SubjectTopic {
  readonly subject: string;
  /** Undefined if the user may not read the settings of the topic. */
  readonly validation: string | undefined;
}

/** Shows the topics that use this version's schema, under any subject. For each topic, also shows how the brokers validate its records. */
export function TopicsView({ version }: VersionViewProps): JSX.Element {
  const { data, error, reload } = useLoad((signal) => loadUses(version, signal), [version]);
  return (
    <>
      <LoadResult
        data={data}
        error={error}
        retry={reload}
        what="topics"
        empty={data?.uses.length === 0 && 'No topic is named after a subject with this schema.'}
      />
      {data !== undefined && data.uses.length > 0 && (
        <DataTable<Use>
          label="Topics that use the schema"
          rows={data.uses}
          keyOf={({ subject }) => subject}
          columns={[
            { title: 'Topic', render: ({ topic }) => <Link to={pathOf('topics', topic)}>{topic}</Link> },
            { title: 'Used for', render: ({ part }) => (part === 'key' ? 'Keys' : 'Values') },
            {
              title: 'Validation',
              render: ({ topic, validation }) =>
                validation === undefined ? (
                  <span class="muted">Unknown</span>
                ) : (
                  <Link to={`${pathOf('topics', topic, 'settings')}`} title="Open the settings of the topic">
                    {validation}
                  </Link>
                ),
            },
            { title: 'Subject', class: 'wide', render: ({ subject }) => subject },
          ]}
        />
      )}
      <p class="muted">
        {data !== undefined && data.hidden > 0 && `Not shown: the topics of ${formatCountOf(data.hidden, 'more subject')}. `}A topic uses
        the subjects <code>TOPIC-key</code>, <code>TOPIC-value</code> and <code>TOPIC-RECORDNAME</code>. With RecordNameStrategy, a subject
        belongs to no topic.
      </p>
    </>
  );
}

async function loadUses({ id, subject }: SubjectVersion, signal: AbortSignal): Promise<{ uses: Use[]; hidden: number }> {
  const versions = await orIfMissing(registry.listVersionsOfId(id, subject, false, signal), []);
  const subjects = [...new Set([subject, ...versions.map((each) => each.subject)])];
  const uses = await Promise.all(subjects.slice(0, maxSubjects).map((each) => loadUse(each, signal)));
  return { uses: uses.filter((use) => use !== undefined), hidden: subjects.length - uses.length };
}

async function loadUse(subject: string, signal: AbortSignal): Promise<Use | undefined> {
  const named = topicOfSubject(subject);
  if (named === undefined) return undefined;
  try {
    const { config: settings } = await api.getTopicConfig({ topic: named.topic }, { signal });
    const values = Object.fromEntries(settings.map(({ name, value }) => [name, value]));
    const usesRecordName = (part: string) => values[`confluent.${part}.subject.name.strategy`]?.endsWith('TopicRecordNameStrategy');
    const part = named.hasRecordName && usesRecordName('key') && !usesRecordName('value') ? 'key' : named.part;
    return { ...named, part, subject, validation: describeValidation(values, part) };
  } catch (error) {
    if (!(error instanceof KafkaHttpError && [403, 404].includes(error.status))) throw error;
    return error.status === 404 ? undefined : { ...named, subject, validation: undefined };
  }
}

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useLoad } from '../../api.ts';
import { Icon } from '../../components/icon.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { openDialog } from '../../components/open-dialog.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { Tabs } from '../../components/tabs.tsx';
import { TopicField } from '../../components/topic-field.tsx';
import { registry, schemaTypeNames, type VersionName } from '../../registry.ts';
import { Link, navigate, pathOf, useParameter } from '../../router.tsx';
import { useMayChange } from '../../server.ts';
import { SchemaRecordDialog } from '../topics/records/write/schema-record-dialog.tsx';
import { ChangesView } from './changes-view.tsx';
import { CompatibilityLevel } from './compatibility-level.tsx';
import { DeleteDialog } from './dialogs/delete-dialog.tsx';
import { SchemaEditor } from './editor/schema-editor.tsx';
import { ReadOnlyNotice, useRegistryStatus } from './registry-status.tsx';
import { SchemaView } from './schema-view.tsx';
import { topicOfSubject } from './subject-topics.ts';
import { TopicsView } from './topics-view.tsx';
import { loadVersions, VersionSelect } from './versions.tsx';

const views = [
  { name: 'schema', title: 'Schema', View: SchemaView },
  { name: 'changes', title: 'Changes', View: ChangesView },
  { name: 'topics', title: 'Topics', View: TopicsView },
];

const refreshMs = 10_000;

/** One subject, with a tab for each view of the chosen version. */
export function SubjectPage({ subject, view }: { subject: string; view: string | undefined }): JSX.Element {
  const current = views.find(({ name }) => name === view) ?? views[0]!;
  const [chosen, choose] = useParameter('version');
  const status = useRegistryStatus(subject);
  const mayChange = useMayChange();
  const { data: versions, error, reload } = useLoad((signal) => loadVersions(subject, signal), [subject], { everyMs: refreshMs });
  const number = chosen === '' ? (versions?.active.at(-1) ?? versions?.all.at(-1)) : Number(chosen);
  const exists = number !== undefined && versions?.all.includes(number) === true;
  const loaded = useLoad(async (signal) => (exists ? registry.getVersion(subject, number, signal) : undefined), [subject, number, exists]);
  const version = loaded.data;
  const isDeleted = version !== undefined && versions?.active.includes(version.version) === false;
  const leave = (isWhole: boolean) => navigate(isWhole ? '/schemas' : pathOf('schemas', subject));
  return (
    <>
      <PageHeader
        title={subject}
        breadcrumb={<Link to="/schemas">Schemas</Link>}
        badge={versions?.active.length === 0 && versions.all.length > 0 && <span class="badge warning">Deleted</span>}
      >
        {mayChange && version !== undefined && !isDeleted && (
          <button type="button" onClick={() => openDialog(<SendDialog version={version} />)}>
            <Icon name="send" />
            Send record
          </button>
        )}
        {status.mayRegister && (version !== undefined || versions?.all.length === 0) && (
          <button
            type="button"
            class="primary"
            onClick={() => openDialog(<SchemaEditor subject={subject} base={version} latest={versions?.active.at(-1)} />, reload)}
          >
            <Icon name="add" />
            {version === undefined ? 'Add schema' : 'New version'}
          </button>
        )}
        {status.mayDelete && version !== undefined && (
          <button
            type="button"
            class="danger"
            onClick={() => openDialog(<DeleteDialog version={version} versions={versions!} onDeleted={leave} />, reload)}
          >
            <Icon name="delete" />
            Delete
          </button>
        )}
      </PageHeader>
      <ReadOnlyNotice status={status} />
      <LoadResult
        data={versions}
        error={error}
        retry={reload}
        what="subject"
        empty={versions?.all.length === 0 && 'There is no subject with this name. It may have been deleted.'}
      />
      {exists && <LoadResult data={version} error={loaded.error} retry={loaded.reload} what="version" />}
      {versions !== undefined && versions.all.length > 0 && !exists && (
        <p class="empty">
          The subject has no version {chosen}. <Link to={pathOf('schemas', subject)}>Open the latest version.</Link>
        </p>
      )}
      {versions !== undefined && version !== undefined && (
        <>
          <dl class="facts subject">
            <div>
              <dt>Version</dt>
              <dd>
                <VersionSelect label="Version" versions={versions} value={number!} onChange={choose} />
              </dd>
            </div>
            <div>
              <dt>Format</dt>
              <dd>{schemaTypeNames[version.schemaType]}</dd>
            </div>
            <div>
              <dt>Schema id</dt>
              <dd>{version.id}</dd>
            </div>
            <div>
              <dt>Compatibility</dt>
              <dd>
                <CompatibilityLevel subject={subject} mayChange={status.mayConfigure} />
              </dd>
            </div>
          </dl>
          {isDeleted && (
            <p class="notice warning">This version is deleted. Consumers can still read its records, because its id still resolves.</p>
          )}
          <Tabs
            label="Subject views"
            tabs={views.map((each) => ({
              title: each.title,
              to: pathOf('schemas', subject, each.name) + (chosen === '' ? '' : `?version=${number}`),
              isCurrent: each === current,
            }))}
          />
          <current.View key={version.version} version={version} versions={versions} />
        </>
      )}
    </>
  );
}

/** Writes a record that is encoded with the schema of this version. The default topic is the topic that the subject is named after. */
function SendDialog({ version }: { version: VersionName }): JSX.Element {
  const named = topicOfSubject(version.subject);
  const [topic, setTopic] = useState(named?.topic ?? '');
  return (
    <SchemaRecordDialog topic={topic} versions={{ [named?.part ?? 'value']: version }}>
      <TopicField value={topic} onChange={setTopic} />
    </SchemaRecordDialog>
  );
}

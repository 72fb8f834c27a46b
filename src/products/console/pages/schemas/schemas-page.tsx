import './schemas.css';
import type { JSX } from 'preact';
import { PageHeader } from '../../components/page-header.tsx';
import { type PageProps, useLocation } from '../../router.tsx';
import { useServer } from '../../server.ts';
import { SchemaById } from './schema-by-id.tsx';
import { SubjectList } from './subject-list.tsx';
import { SubjectPage } from './subject-page.tsx';

/** `/schemas`: the list of subjects. `/schemas/{subject}/...`: one subject. `/schemas?id=7`: the version whose schema has this id. */
export default function SchemasPage({ parts: [subject, view] }: PageProps): JSX.Element {
  const server = useServer();
  const { query } = useLocation();
  const id = query.get('id');
  if (server === undefined) return <PageHeader title="Schemas" />;
  if (!server.features.includes('schemas'))
    return (
      <>
        <PageHeader title="Schemas" />
        <p class="empty">
          This gateway has no schema registry. To use one, start the gateway with <code>--config schema.registry.url=URL</code>.
        </p>
      </>
    );
  if (subject !== undefined) return <SubjectPage key={subject} subject={subject} view={view} />;
  return id === null ? <SubjectList /> : <SchemaById key={id} id={id} preferred={query.get('subject') ?? ''} />;
}

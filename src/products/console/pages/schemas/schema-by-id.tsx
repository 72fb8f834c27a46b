import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { useLoad } from '../../api.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { PageHeader } from '../../components/page-header.tsx';
import { orIfMissing, registry, type VersionName } from '../../registry.ts';
import { Link, navigate } from '../../router.tsx';
import { pathOfVersion, VersionLinks } from './version-link.tsx';

/**
 * Opens the subject version whose schema has the given id. If several subjects have this schema, lists them instead.
 * @param id a schema id or a GUID, as in a record
 * @param preferred the subject to open if it has the schema
 */
export function SchemaById({ id, preferred }: { id: string; preferred: string }): JSX.Element {
  const { data, error, reload } = useLoad((signal) => orIfMissing(findVersions(id, preferred, signal), []), [id, preferred]);
  const only = data?.length === 1 ? data[0] : data?.findLast(({ subject }) => subject === preferred);
  useEffect(() => {
    if (only !== undefined) navigate(pathOfVersion(only), { replace: true });
  }, [only]);
  return (
    <>
      <PageHeader title={`Schema ${id}`} breadcrumb={<Link to="/schemas">Schemas</Link>} />
      <LoadResult
        data={data}
        error={error}
        retry={reload}
        what="schema"
        empty={data?.length === 0 && 'No subject has this schema. It may have been deleted permanently.'}
      />
      {data !== undefined && data.length > 0 && only === undefined && (
        <>
          <p>These subjects have the schema:</p>
          <VersionLinks versions={data} />
        </>
      )}
    </>
  );
}

async function findVersions(id: string, subject: string, signal: AbortSignal): Promise<VersionName[]> {
  if (/^\d+$/.test(id)) return registry.listVersionsOfId(Number(id), subject, true, signal);
  const ids = await registry.listIdsOfGuid(id, signal);
  const inContexts = ids.map(({ id, context }) => registry.listVersionsOfId(id, context === '.' ? '' : `:${context}:`, true, signal));
  return (await Promise.all(inContexts)).flat();
}

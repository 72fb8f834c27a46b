import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { useLoad } from '../../api.ts';
import { CodeLines } from '../../components/code-lines/code-lines.tsx';
import { diffLines } from '../../components/code-lines/diff-lines.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { formatCountOf } from '../../format.ts';
import { registry, type SubjectVersion } from '../../registry.ts';
import { useParameter } from '../../router.tsx';
import { formatSchema } from './schema-text.ts';
import { VersionSelect, type VersionViewProps } from './versions.tsx';

/** Shows the diff between the chosen version and another version, by default the previous version. */
export function ChangesView({ version, versions }: VersionViewProps): JSX.Element {
  const [chosen, choose] = useParameter('compare');
  const others = versions.all.filter((each) => each !== version.version);
  const number = others.find((each) => String(each) === chosen) ?? others.findLast((each) => each < version.version) ?? others[0];
  const { data, error, reload } = useLoad(
    async (signal) => (number === undefined ? undefined : registry.getVersion(version.subject, number, signal)),
    [version.subject, number],
  );
  const [old, current] = data !== undefined && data.version > version.version ? [version, data] : [data, version];
  const lines = useMemo(() => old && diffLines(textOf(old), textOf(current)), [old, current]);
  if (number === undefined) return <p class="empty">The subject has only one version.</p>;
  const count = (kind: string) => lines?.filter((line) => line.kind === kind).length ?? 0;
  return (
    <>
      <div class="toolbar">
        <span>Compare with version</span>
        <VersionSelect label="Compare with version" versions={{ ...versions, all: others }} value={number} onChange={choose} />
        <span class="muted" role="status">
          {old !== undefined &&
            `From version ${old.version} to ${current.version}: ${formatCountOf(count('added'), 'line')} added, ${count('removed')} removed`}
        </span>
      </div>
      <LoadResult data={data} error={error} retry={reload} what="other version" />
      {lines !== undefined && <CodeLines label="Changes" lines={lines} schemaType={version.schemaType} />}
    </>
  );
}

/** Formats everything that can differ between two versions as text for the diff. */
function textOf({ schema, references, metadata, ruleSet }: SubjectVersion): string {
  return [
    formatSchema(schema),
    ...references.map(({ name, subject, version }) => `// Reference ${name}: ${subject}, version ${version}`),
    ...(metadata ? ['// Metadata', formatSchema(JSON.stringify(metadata))] : []),
    ...(ruleSet ? ['// Rules', formatSchema(JSON.stringify(ruleSet))] : []),
  ].join('\n');
}

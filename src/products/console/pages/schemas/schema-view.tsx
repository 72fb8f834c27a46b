import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { useLoad } from '../../api.ts';
import { CodeLines } from '../../components/code-lines/code-lines.tsx';
import { linesOf } from '../../components/code-lines/diff-lines.ts';
import { CopyButton } from '../../components/copy-button.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { formatCountOf } from '../../format.ts';
import { formatSchema } from './schema-text.ts';
import { VersionLink, VersionLinks } from './version-link.tsx';
import { loadReferrers, type VersionViewProps } from './versions.tsx';

/** Shows the schema text of a version, with its outgoing and incoming references. */
export function SchemaView({ version }: VersionViewProps): JSX.Element {
  const { subject, references, metadata, ruleSet } = version;
  const text = useMemo(() => formatSchema(version.schema), [version]);
  const lines = useMemo(() => linesOf(text), [text]);
  const { data: referrers, error, reload } = useLoad((signal) => loadReferrers(version, signal), [version]);
  // If a reference names no context, it is in the context of the schema that contains the reference.
  const context = /^:\.[^:]*:/.exec(subject)?.[0] ?? '';
  return (
    <div class="schema-view">
      <div>
        <div class="copy">
          <CopyButton label="Copy schema" text={() => text} />
        </div>
        <CodeLines label="Schema text" lines={lines} schemaType={version.schemaType} />
        {Object.entries({ Metadata: metadata, Rules: ruleSet }).map(
          ([title, json]) =>
            json && (
              <div key={title}>
                <h2>{title}</h2>
                <CodeLines label={title} lines={linesOf(formatSchema(JSON.stringify(json)))} schemaType="JSON" />
              </div>
            ),
        )}
      </div>
      <div>
        <section aria-label="References">
          <h2>References</h2>
          {references.length === 0 ? (
            <p class="muted">This version uses no other schema.</p>
          ) : (
            <ul class="version-links">
              {references.map((reference) => (
                <li key={reference.name}>
                  <code>{reference.name}</code>
                  <VersionLink
                    subject={(reference.subject.startsWith(':.') ? '' : context) + reference.subject}
                    version={reference.version}
                  />
                </li>
              ))}
            </ul>
          )}
        </section>
        <section aria-label="Referenced by">
          <h2>Referenced by</h2>
          <LoadResult data={referrers} error={error} retry={reload} what="references" />
          {referrers?.versions.length === 0 && referrers.hidden === 0 && <p class="muted">No other schema uses this version.</p>}
          {referrers !== undefined && referrers.versions.length > 0 && <VersionLinks versions={referrers.versions} />}
          {referrers !== undefined && referrers.hidden > 0 && <p class="muted">Not shown: {formatCountOf(referrers.hidden, 'schema')}.</p>}
        </section>
      </div>
    </div>
  );
}

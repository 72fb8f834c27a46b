import type { JSX } from 'preact';
import { useLoad } from '../../api.ts';
import type { RecordPart } from '../../decode/decoded.ts';
import { registry } from '../../registry.ts';
import { Link, pathOf } from '../../router.tsx';
import { useFeature } from '../../server.ts';

/** Timeout for registry requests. It is short, so that users can still send records if the registry does not respond. */
const timeoutMs = 3_000;

/**
 * Returns the record parts (`key`, `value`) for which the topic has a subject in the registry. Undefined until the registry has responded;
 * empty if the request has failed.
 */
export function usePartsWithSchema(topic: string): readonly RecordPart[] | undefined {
  const hasRegistry = useFeature('schemas');
  return useLoad(
    async (signal) => {
      const subjects: string[] = hasRegistry
        ? await registry.listSubjectsOfTopic(topic, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)])).catch(() => [])
        : [];
      return (['key', 'value'] as const).filter((part) => subjects.includes(`${topic}-${part}`));
    },
    [topic, hasRegistry],
  ).data;
}

/** List items with links to the subjects of a topic. */
export function TopicSchemas({ topic }: { topic: string }): JSX.Element {
  return (
    <>
      {usePartsWithSchema(topic)?.map((part) => (
        <li key={part}>
          <Link to={pathOf('schemas', `${topic}-${part}`)}>{part === 'key' ? 'Key' : 'Value'} schema</Link>
        </li>
      ))}
    </>
  );
}

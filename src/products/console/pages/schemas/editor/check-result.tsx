import type { JSX } from 'preact';
import { hasStatus, registry, type SchemaContent } from '../../../registry.ts';
import { findPosition, type Position, parseIncompatibility } from './messages.ts';

/**
 * The result of checking a schema with the registry. `failed` means that the check could not be done. Only registering the schema then
 * shows whether it is accepted.
 */
export type Check =
  | { readonly kind: 'new' }
  | { readonly kind: 'compatible'; readonly level: string | undefined }
  | { readonly kind: 'unchanged'; readonly version: number }
  | { readonly kind: 'incompatible'; readonly level: string | undefined; readonly messages: readonly string[] }
  | { readonly kind: 'invalid' | 'failed'; readonly message: string };

export async function checkSchema(subject: string, content: SchemaContent, signal: AbortSignal): Promise<Check> {
  try {
    const [{ is_compatible: isCompatible, messages = [] }, versions, level] = await Promise.all([
      registry.check(subject, content, signal),
      registry.listVersions(subject, false, signal),
      registry.getLevel(subject, true, signal),
    ]);
    const syntaxError = messages.find((message) => message.startsWith('Invalid schema'));
    if (syntaxError !== undefined) return { kind: 'invalid', message: syntaxError };
    const existing = versions.length === 0 ? undefined : await registry.lookUp(subject, content, signal);
    if (existing !== undefined) return { kind: 'unchanged', version: existing.version };
    if (!isCompatible) return { kind: 'incompatible', level, messages };
    return versions.length === 0 ? { kind: 'new' } : { kind: 'compatible', level };
  } catch (error) {
    return { kind: hasStatus(error, 422) ? 'invalid' : 'failed', message: (error as Error).message };
  }
}

/**
 * Shows the result of checking a schema's validity and compatibility.
 * @param text the schema that was checked
 */
export function CheckResult({ check, text, goTo }: { check: Check; text: string; goTo(position: Position): void }): JSX.Element {
  switch (check.kind) {
    case 'new':
      return <p class="notice good">The schema is valid. The subject has no version to compare it with.</p>;
    case 'compatible':
      return check.level === 'NONE' ? (
        <p class="notice warning">The schema is valid. Its compatibility was not checked, because the level is NONE.</p>
      ) : (
        <p class="notice good">The schema is valid and compatible ({check.level}).</p>
      );
    case 'unchanged':
      return <p class="notice">This is the schema of version {check.version}. Change it to register a new version.</p>;
    case 'failed':
      return <p class="notice warning">Could not check the schema. {check.message}</p>;
    case 'invalid':
      return <InvalidSchema message={check.message} text={text} goTo={goTo} />;
    case 'incompatible':
      return (
        <div class="notice bad">
          <strong>The schema is not compatible ({check.level}).</strong>
          <ul class="incompatibilities">
            {check.messages.map((message, index) => (
              <Incompatibility key={index} message={message} />
            ))}
          </ul>
        </div>
      );
  }
}

/** Number of characters that are shown before and after a mistake. */
const excerptLength = 40;

function InvalidSchema({ message, text, goTo }: { message: string; text: string; goTo(position: Position): void }): JSX.Element {
  const position = findPosition(message);
  if (position === undefined) return <p class="notice bad">{message}</p>;
  const line = text.split('\n')[position.line - 1] ?? '';
  const at = position.column - 1;
  return (
    <div class="notice bad">
      {message}
      <div class="excerpt">
        <code>
          {line.slice(Math.max(0, at - excerptLength), at).trimStart()}
          <mark>{line[at] ?? ' '}</mark>
          {line.slice(at + 1, at + excerptLength)}
        </code>
        <button type="button" class="plain" onClick={() => goTo(position)}>
          Go to line {position.line}
        </button>
      </div>
    </div>
  );
}

function Incompatibility({ message }: { message: string }): JSX.Element {
  const { field, rule, version, problem, fix } = parseIncompatibility(message);
  return (
    <li>
      {rule !== undefined && (
        <div class="heading">
          <strong class="mono">{field ?? 'Whole schema'}</strong>
          <span class="mono rule">{rule}</span>
          {version !== undefined && <span>compared with version {version}</span>}
        </div>
      )}
      <div>{problem}</div>
      {fix !== undefined && (
        <div>
          <strong>Fix:</strong> {fix}
        </div>
      )}
    </li>
  );
}

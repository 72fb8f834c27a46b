import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useLoad } from '../../api.ts';
import { ifMatch } from '../../components/attempts.ts';
import { Dialog, type Submit } from '../../components/dialog.tsx';
import { SelectField } from '../../components/field.tsx';
import { openDialog } from '../../components/open-dialog.tsx';
import { notify } from '../../components/toasts.tsx';
import { registry } from '../../registry.ts';

const meanings: Readonly<Record<string, string>> = {
  BACKWARD: 'A new schema must read the records of the latest version. Update consumers first.',
  BACKWARD_TRANSITIVE: 'A new schema must read the records of all versions. Update consumers first.',
  FORWARD: 'The latest version must read the records of a new schema. Update producers first.',
  FORWARD_TRANSITIVE: 'All versions must read the records of a new schema. Update producers first.',
  FULL: "A new schema and the latest version must read each other's records. Update clients in any order.",
  FULL_TRANSITIVE: "A new schema and all versions must read each other's records. Update clients in any order.",
  NONE: 'The registry accepts every change. A new version can break consumers.',
};

/** The compatibility level of a subject, or the default of the registry, with a button to change it. */
export function CompatibilityLevel({ subject, mayChange }: { subject: string | undefined; mayChange: boolean }): JSX.Element {
  const { data, error, reload } = useLoad(
    (signal) => Promise.all([registry.getLevel(subject, false, signal), registry.getLevel(subject, true, signal)]),
    [subject],
  );
  if (data === undefined) return <span title={error?.message}>-</span>;
  const [own, level = 'BACKWARD'] = data;
  return (
    <>
      <span title={meanings[level]}>{level}</span>
      {subject !== undefined && own === undefined && <span class="muted"> (default)</span>}
      {mayChange && (
        <button
          type="button"
          class="plain"
          aria-label="Change compatibility"
          onClick={() => openDialog(<LevelDialog subject={subject} own={own ?? ''} />, reload)}
        >
          Change
        </button>
      )}
    </>
  );
}

interface LevelDialogProps {
  readonly subject: string | undefined;
  /** The subject's own compatibility level. Empty if the subject uses the default level. */
  readonly own: string;
}

function LevelDialog({ subject, own }: LevelDialogProps): JSX.Element {
  const [level, setLevel] = useState(own);
  // Load the subject's config, to find the other fields that a reset of the compatibility level would remove. The API can only delete a
  // subject's whole config.
  const { data: config } = useLoad(async (signal) => (subject === undefined ? {} : registry.getConfig(subject, signal)), [subject]);
  const others = Object.keys(config ?? {}).filter((name) => name !== 'compatibilityLevel');
  const losesOthers = level === '' && own !== '' && others.length > 0;
  const submit: Submit = async (signal, attempt) => {
    const shown = ifMatch({ compatibility: own });
    const request = level === '' ? registry.deleteConfig(subject!, shown) : registry.setLevel(subject, level, shown);
    await attempt(request, async () => ((await registry.getLevel(subject, false, signal)) ?? '') === level);
    notify(`Changed the compatibility to ${level || 'the default'}.`);
  };
  return (
    <Dialog
      title={subject === undefined ? 'Default compatibility' : `Compatibility of ${subject}`}
      action="Save"
      isDangerous={level === 'NONE' || losesOthers}
      isComplete={level !== own && config !== undefined}
      submit={submit}
    >
      <SelectField
        label="Level"
        value={level}
        options={{
          ...(subject !== undefined && { '': 'Default of the registry' }),
          ...Object.fromEntries(Object.keys(meanings).map((name) => [name, name])),
        }}
        hint={meanings[level]}
        onChange={setLevel}
      />
      {losesOthers && <p class="notice warning">This also resets the other settings of the subject: {others.join(', ')}.</p>}
      <p class="muted">The level applies to new versions. The registry does not check existing versions again.</p>
    </Dialog>
  );
}

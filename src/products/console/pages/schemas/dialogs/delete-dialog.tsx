import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useLoad } from '../../../api.ts';
import { ifMatch } from '../../../components/attempts.ts';
import { Choice } from '../../../components/choice.tsx';
import { Dialog, type Submit } from '../../../components/dialog.tsx';
import { SelectField, TextField } from '../../../components/field.tsx';
import { notify } from '../../../components/toasts.tsx';
import { formatCountOf } from '../../../format.ts';
import { registry } from '../../../registry.ts';
import { loadReferrers, type VersionViewProps } from '../versions.tsx';

export interface DeleteDialogProps extends VersionViewProps {
  /** @param isWhole whether the subject has no version left */
  onDeleted(isWhole: boolean): void;
}

/**
 * Maximum number of versions for which the dialog loads the schemas that reference them. The registry itself checks all versions when it
 * deletes them.
 */
const maxCheckedVersions = 20;
const shownReferrers = 5;

/** Deletes a version or its subject. First says what is lost. */
export function DeleteDialog({ version: { subject, version, id }, versions: { active, all }, onDeleted }: DeleteDialogProps): JSX.Element {
  const [scope, setScope] = useState(all.length === 1 ? 'subject' : 'version');
  const [wantsPermanent, setPermanent] = useState(false);
  const [typed, setTyped] = useState('');
  const isWhole = scope === 'subject';
  const affected = isWhole ? active : active.filter((each) => each === version);
  const isSoftDeleted = affected.length === 0;
  const isPermanent = wantsPermanent || isSoftDeleted;
  const { data: referrers = [] } = useLoad(
    async (signal) => {
      const found = await Promise.all(affected.slice(-maxCheckedVersions).map((each) => loadReferrers({ subject, version: each }, signal)));
      return [...new Set(found.flatMap((each) => each.versions).map((each) => `${each.subject} (version ${each.version})`))];
    },
    [scope],
  );
  const what = isWhole ? subject : `version ${version} of ${subject}`;
  const submit: Submit = async (signal, attempt) => {
    const remove = (permanent: boolean) => {
      const latest = isWhole ? (permanent ? all : active).at(-1)! : version;
      const shown = { version: latest, ...(latest === version && { schemaId: id }) };
      return registry.delete(subject, isWhole ? undefined : version, permanent, ifMatch(shown));
    };
    const isDeleted = async (permanently: boolean) =>
      !(await registry.listVersions(subject, permanently, signal)).some((each) => isWhole || each === version);
    // The registry deletes permanently only after a soft delete, which somebody else or an earlier attempt may have made.
    if (!isPermanent || (!isSoftDeleted && !(await isDeleted(false)))) await attempt(remove(false), () => isDeleted(false));
    if (isPermanent) await attempt(remove(true), () => isDeleted(true));
    notify(`Deleted ${what}${isPermanent ? ' permanently' : ''}.`);
    onDeleted(isWhole);
  };
  const previous = active.at(-1) === version ? active.at(-2) : undefined;
  const these = isWhole && all.length > 1 ? 'these schemas' : 'this schema';
  return (
    <Dialog
      title={`Delete ${what}`}
      action={isPermanent ? 'Delete permanently' : `Delete ${scope}`}
      isDangerous
      isComplete={referrers.length === 0 && (!isPermanent || typed === subject)}
      submit={submit}
    >
      {all.length > 1 && (
        <SelectField
          label="Scope"
          value={scope}
          options={{ version: `Only version ${version}`, subject: `The subject with its ${formatCountOf(all.length, 'version')}` }}
          onChange={setScope}
        />
      )}
      {!isSoftDeleted && <Choice label="Delete permanently" isChosen={wantsPermanent} onChange={setPermanent} />}
      {referrers.length > 0 ? (
        <p class="notice bad" role="alert">
          Other schemas reference {what}. First delete {referrers.slice(0, shownReferrers).join(', ')}
          {referrers.length > shownReferrers && ` and ${formatCountOf(referrers.length - shownReferrers, 'other')}`}.
        </p>
      ) : (
        <div class="notice warning">
          <ul>
            {!isSoftDeleted && (
              <li>
                Producers that use {these} fail, unless they register {isWhole && all.length > 1 ? 'them' : 'it'} again.
              </li>
            )}
            {!isSoftDeleted && isWhole && <li>The next schema of this subject is not checked for compatibility.</li>}
            {!isWhole && previous !== undefined && <li>Version {previous} becomes the latest version.</li>}
            {isPermanent ? (
              <li>
                <strong>Consumers can no longer decode the records that use {these}</strong>, unless another subject has the same schema.
                This cannot be undone.
              </li>
            ) : (
              <li>Consumers can still decode existing records. The text stays available under "Show deleted".</li>
            )}
            {isPermanent && isWhole && <li>The compatibility level and the mode of the subject are deleted, too.</li>}
          </ul>
        </div>
      )}
      {isPermanent && referrers.length === 0 && (
        <TextField
          label="Type the name of the subject to confirm"
          value={typed}
          autocomplete="off"
          error={subject.startsWith(typed) ? undefined : `This does not match "${subject}".`}
          onChange={setTyped}
        />
      )}
    </Dialog>
  );
}

import type { JSX } from 'preact';
import { Icon } from '../../../../components/icon.tsx';
import { lazy } from '../../../../components/lazy.tsx';
import { openDialog } from '../../../../components/open-dialog.tsx';
import { useMayChange } from '../../../../server.ts';
import type { ShownRecord } from '../shown-record.ts';

const ResendDialog = lazy(() => import('./resend-dialog.tsx').then((module) => module.default));
const SendDialog = lazy(() => import('./send-dialog.tsx').then((module) => module.default));

export interface RecordActionsProps {
  /** Records of one topic. */
  readonly records: readonly ShownRecord[];
  /** Called after records have been resent. */
  onSent(): void;
}

/** Buttons that resend or edit existing records. */
export function RecordActions({ records, onSent }: RecordActionsProps): JSX.Element | null {
  const mayWrite = useMayChange();
  const [first] = records;
  if (first === undefined || !mayWrite) return null;
  return (
    <>
      <button type="button" onClick={() => openDialog(<ResendDialog records={records} onSent={onSent} />)}>
        <Icon name="send" />
        Resend
      </button>
      {records.length === 1 && (
        <button type="button" onClick={() => openDialog(<SendDialog topic={first.topic} original={first} onSent={onSent} />)}>
          <Icon name="edit" />
          Edit and resend
        </button>
      )}
    </>
  );
}

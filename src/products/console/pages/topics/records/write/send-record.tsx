import type { JSX } from 'preact';
import { Icon } from '../../../../components/icon.tsx';
import { lazy } from '../../../../components/lazy.tsx';
import { openDialog } from '../../../../components/open-dialog.tsx';
import { useMayChange } from '../../../../server.ts';

const SendDialog = lazy(() => import('./send-dialog.tsx').then((module) => module.default));

/** A button that opens the form for new records. */
export function SendRecord({ topic, onSent }: { topic: string; onSent(): void }): JSX.Element | null {
  if (!useMayChange()) return null;
  return (
    <button type="button" class="primary" onClick={() => openDialog(<SendDialog topic={topic} onSent={onSent} />)}>
      <Icon name="send" />
      Send record
    </button>
  );
}

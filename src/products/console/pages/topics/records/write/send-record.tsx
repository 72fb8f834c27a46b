import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from '../../../../components/icon.tsx';
import { lazy } from '../../../../components/lazy.tsx';
import { useMayChange } from '../../../../server.ts';

const SendDialog = lazy(() => import('./send-dialog.tsx').then((module) => module.default));

/** A button that opens the form for new records. */
export function SendRecord({ topic, onSent }: { topic: string; onSent(): void }): JSX.Element | null {
  const [isOpen, setOpen] = useState(false);
  if (!useMayChange()) return null;
  return (
    <>
      <button type="button" class="primary" onClick={() => setOpen(true)}>
        <Icon name="send" />
        Send record
      </button>
      {isOpen && <SendDialog topic={topic} onSent={onSent} onClose={() => setOpen(false)} />}
    </>
  );
}

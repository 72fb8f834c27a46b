import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Icon } from '../../../../components/icon.tsx';
import { lazy } from '../../../../components/lazy.tsx';
import type { ExportQuery } from './export-query.ts';

const ExportDialog = lazy(() => import('./export-dialog.tsx').then((module) => module.default));

/** A button that saves the records of a query to a file. */
export function ExportRecords({ query }: { query: ExportQuery }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" title="Export" onClick={() => setOpen(true)}>
        <Icon name="download" />
        Export
      </button>
      {isOpen && <ExportDialog query={query} onClose={() => setOpen(false)} />}
    </>
  );
}

import type { JSX } from 'preact';
import { useContext } from 'preact/hooks';
import { Icon } from '../../../../components/icon.tsx';
import { lazy } from '../../../../components/lazy.tsx';
import { openDialog } from '../../../../components/open-dialog.tsx';
import { RecordList } from '../fields/use-fields.ts';
import type { ExportedList } from './export-file.ts';

const ExportDialog = lazy(() => import('./export-dialog.tsx').then((module) => module.default));

/** A button that saves the records of the list to a file. */
export function ExportRecords({ topic, query }: ExportedList): JSX.Element {
  const shown = useContext(RecordList);
  const open = () =>
    openDialog(<ExportDialog list={{ topic, query, liveRecords: query.from === 'live' ? [...shown.records] : undefined }} />);
  return (
    <button type="button" title="Export" onClick={open}>
      <Icon name="download" />
      Export
    </button>
  );
}

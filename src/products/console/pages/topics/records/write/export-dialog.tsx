import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { formatBytes } from '#text';
import { Dialog } from '../../../../components/dialog.tsx';
import { SelectField } from '../../../../components/field.tsx';
import { notify } from '../../../../components/toasts.tsx';
import { useDecoder } from '../../../../decode/use-decoder.ts';
import { formatCountOf } from '../../../../format.ts';
import { decodePart, type ShownRecord } from '../shown-record.ts';
import { csvHeader, recordToCsv } from './csv.ts';
import { type ExportProgress, type ExportQuery, exportQuery } from './export-query.ts';
import { openFile } from './file-writer.ts';
import { recordToJson } from './record-json.ts';

const formats = { ndjson: 'NDJSON', csv: 'CSV' };
const hints = {
  ndjson: 'One record per line, with all of its data. To import the file, use "Send record".',
  csv: 'For spreadsheets. Keys and values are decoded as on this page. Text that would run as a formula starts with an apostrophe.',
};

/** Saves the records of a query to a file. */
export default function ExportDialog({ query, onClose }: { query: ExportQuery; onClose(): void }): JSX.Element {
  const [format, setFormat] = useState<keyof typeof formats>('ndjson');
  const [progress, setProgress] = useState<ExportProgress>();
  const decoders = { key: useDecoder(query.topic, 'key'), value: useDecoder(query.topic, 'value') };
  const running = useRef<AbortController>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const toCsv = async (record: ShownRecord) => {
    const [key, value] = await Promise.all([decodePart(record, decoders.key), decodePart(record, decoders.value)]);
    return recordToCsv(record, (_, part) => (part === 'key' ? key : value)!.text);
  };
  const run = async () => {
    const file = await openFile(`${query.topic}.${format}`);
    running.current = new AbortController();
    const { signal } = running.current;
    try {
      const records = await exportQuery({
        query,
        file,
        signal,
        header: format === 'csv' ? csvHeader : '',
        format: format === 'csv' ? toCsv : (record) => `${recordToJson(record)}\n`,
        onProgress: setProgress,
      });
      notify(
        signal.aborted
          ? `Stopped. The file contains the first ${formatCountOf(records, 'record')}.`
          : `Exported ${formatCountOf(records, 'record')}.`,
      );
    } finally {
      setProgress(undefined);
    }
  };
  return (
    <Dialog title={`Export records of ${query.topic}`} action="Export" submit={run} onClose={onClose}>
      <SelectField
        label="Format"
        value={format}
        options={formats}
        hint={hints[format]}
        onChange={(value) => setFormat(value as keyof typeof formats)}
      />
      {progress === undefined ? (
        <p class="muted">Exports all existing records that match the current filter.</p>
      ) : (
        <p role="status">
          <progress aria-label="Part of the topic that was read" value={progress.part} /> {formatCountOf(progress.records, 'record')},{' '}
          {formatBytes(progress.characters)}{' '}
          <button type="button" onClick={() => running.current?.abort()}>
            Stop
          </button>
        </p>
      )}
    </Dialog>
  );
}

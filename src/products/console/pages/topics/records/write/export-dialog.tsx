import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { api } from '../../../../api.ts';
import { Dialog } from '../../../../components/dialog.tsx';
import { SelectField } from '../../../../components/field.tsx';
import { notify } from '../../../../components/toasts.tsx';
import { useDecoder } from '../../../../decode/use-decoder.ts';
import { formatCountOf } from '../../../../format.ts';
import { showsUncommitted } from '../record-query.ts';
import type { ShownRecord } from '../shown-record.ts';
import { csvHeader, recordToCsv } from './csv.ts';
import { type ExportedList, exportList } from './export-file.ts';
import { openFile } from './file-writer.ts';
import { recordToJson } from './record-json.ts';

const formats = { ndjson: 'NDJSON', csv: 'CSV' };
const hints = {
  ndjson: 'One record per line, with all of its data. To import the file, use "Send record".',
  csv: 'For spreadsheets. Keys and values have the format that you chose on this page. Otherwise, binary data is hex. Text that looks like a formula, a number or a date starts with an apostrophe.',
};

/** Saves the records of a list to a file. */
export default function ExportDialog({ list }: { list: ExportedList }): JSX.Element {
  const { topic, query } = list;
  const [format, setFormat] = useState<keyof typeof formats>('ndjson');
  const [progress, setProgress] = useState<{ records: number; part: number }>();
  const decoders = { key: useDecoder(topic, 'key'), value: useDecoder(topic, 'value') };
  const stopping = useRef<AbortController>(undefined);
  const run = async (closing: AbortSignal) => {
    const file = await openFile(`${topic}.${format}`);
    stopping.current = new AbortController();
    try {
      setProgress({ records: 0, part: 0 });
      if (format === 'csv') await file.write(csvHeader(showsUncommitted(query)));
      const { records, isComplete } = await exportList(api, list, {
        signal: AbortSignal.any([closing, stopping.current.signal]),
        format: (record: ShownRecord) => (format === 'csv' ? recordToCsv(record, decoders) : `${recordToJson(record)}\n`),
        write: (text) => file.write(text),
        onProgress: setProgress,
      });
      await file.close();
      notify(`${isComplete ? 'Exported' : 'Stopped. The file contains the first'} ${formatCountOf(records, 'record')}.`);
    } catch (error) {
      await file.abort();
      throw error;
    } finally {
      setProgress(undefined);
    }
  };
  return (
    <Dialog title={`Export records of ${topic}`} action="Export" submit={run}>
      <SelectField
        label="Format"
        value={format}
        options={formats}
        hint={hints[format]}
        onChange={(value) => setFormat(value as keyof typeof formats)}
      />
      {progress === undefined ? (
        <p class="muted">
          Exports the list with its order and filters{list.liveRecords === undefined && ', also the records that are not loaded yet'}.
        </p>
      ) : (
        <p role="status">
          <progress aria-label="Part of the topic that was read" value={progress.part} /> {formatCountOf(progress.records, 'record')}{' '}
          <button type="button" onClick={() => stopping.current?.abort()}>
            Stop
          </button>
        </p>
      )}
    </Dialog>
  );
}

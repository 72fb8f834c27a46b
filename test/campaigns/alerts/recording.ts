import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The value of each series at each scrape. A series has `_` where a scrape lacked it. */
export type Recording = Map<string, string[]>;

export const rulesFile = join(import.meta.dirname, '..', '..', '..', 'deploy', 'prometheus', 'alerts.yml');

/** These metrics describe the machine that runs the stories. alert-cases.yml tests their alerts. */
const ofMachine = ['kafkalite_event_loop_lag_seconds', 'kafkalite_fsync_seconds_bucket', 'kafkalite_log_directory_free_bytes'];

const namesInRules = readFileSync(rulesFile, 'utf8').match(/\b(up(?=\{)|(kafka|kafkalite|process)_\w+)/g)!;

/** The metrics that the rules use, and that are recorded. */
export const recordedMetrics = new Set(namesInRules.filter((name) => name !== 'kafka_cluster' && !ofMachine.includes(name)));

const fileOf = (story: string) => join(import.meta.dirname, 'recordings', `${story}.txt`);

export function readRecording(story: string): Recording {
  const lines = readFileSync(fileOf(story), 'utf8').trimEnd().split(/\r?\n/);
  return new Map(lines.map((line) => line.split('\t')).map(([series, values]) => [series!, values!.split(' ')]));
}

export function writeRecording(story: string, recording: Recording): void {
  writeFileSync(fileOf(story), formatRecording(recording));
}

export function formatRecording(recording: Recording): string {
  const lines = [...recording].map(([series, values]) => `${series}\t${values.join(' ')}\n`);
  return lines.sort().join('');
}

/** The table of groups, steps and minutes in CONTRIBUTING.md. `bash .ci/run --save-durations` writes its data. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const read = (path: string) => readFileSync(join(import.meta.dirname, '..', path), 'utf8');

interface MeasuredStep {
  readonly mode: string;
  readonly group: string;
  readonly name: string;
  /** NaN if the step has not been measured. */
  readonly seconds: number;
}

export function readMeasuredSteps(): MeasuredStep[] {
  return Array.from(read('.ci/durations.tsv').matchAll(/^(\S+)\t(\S+)\t(\S+)\t(\S+)/gm), ([, mode, group, name, seconds]) => ({
    mode: mode!,
    group: group!,
    name: name!,
    seconds: Number(seconds),
  }));
}

function renderTable(): string {
  const rows = Array.from(
    Map.groupBy(readMeasuredSteps(), ({ group }) => group),
    ([group, steps]) => {
      const [gate, full] = [steps.filter(({ mode }) => mode === 'gate'), steps.filter(({ mode }) => mode === 'full')];
      const added = full.filter(({ name }) => !gate.some((step) => step.name === name));
      const inGate = gate.map((step) => `${step.name} (${formatMinutes([step])})`);
      return [`\`${group}\``, formatMinutes(gate), inGate.join(', '), formatMinutes(full), added.map(({ name }) => name).join(', ')];
    },
  );
  const header = ['group', 'minutes', 'steps of the gate (minutes)', 'minutes with `--full`', 'further steps with `--full`'];
  return [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}

function formatMinutes(steps: readonly MeasuredStep[]): string {
  const seconds = steps.reduce((sum, step) => sum + step.seconds, 0);
  return Number.isNaN(seconds) ? 'not measured' : (Math.ceil(seconds / 6) / 10).toFixed(1);
}

export const ciTable = {
  path: 'CONTRIBUTING.md',
  render: () =>
    read('CONTRIBUTING.md').replace(/(?<=durations\.tsv\. Do not edit\. -->\n).*(?=<!-- End of the table)/s, `\n${renderTable()}\n`),
};

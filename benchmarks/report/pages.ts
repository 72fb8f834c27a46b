import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { renderInBothThemes } from '../../packaging/svg.ts';
import { type InterfaceResults, readInterfaceResults } from '../interfaces/results.ts';
import { chartPicture, charts } from './charts.ts';
import { renderPerformancePage } from './page.ts';
import { type Results, readResults } from './results.ts';
import { updateSummary } from './summary.ts';

const readme = join(import.meta.dirname, '..', '..', 'README.md');

/** The performance page, with the results of the report and of the benchmark `interfaces`. */
export function performancePage(read: () => Results, readInterfaces: () => InterfaceResults): { readonly path: string; render(): string } {
  return { path: 'docs/operating/performance.md', render: () => renderPerformancePage(read(), readInterfaces()) };
}

/** The performance page, its charts and a part of the README. @param read returns the results; by default, the committed ones */
export function performancePages(read = readResults): { readonly path: string; render(): string }[] {
  return [
    performancePage(read, readInterfaceResults),
    { path: 'README.md', render: () => updateSummary(readFileSync(readme, 'utf8'), read()) },
    ...Object.values(charts).flatMap((chart) => renderInBothThemes(chartPicture(chart, read))),
  ];
}

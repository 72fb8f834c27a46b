import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { renderInBothThemes } from '../../packaging/svg.ts';
import { chartPicture, charts } from './charts.ts';
import { renderPerformancePage } from './page.ts';
import { readResults } from './results.ts';
import { updateSummary } from './summary.ts';

const readme = join(import.meta.dirname, '..', '..', 'README.md');

/** The performance page, its charts and a part of the README. @param read returns the results; by default, the committed ones */
export function performancePages(read = readResults): { readonly path: string; render(): string }[] {
  return [
    { path: 'docs/operating/performance.md', render: () => renderPerformancePage(read()) },
    { path: 'README.md', render: () => updateSummary(readFileSync(readme, 'utf8'), read()) },
    ...Object.values(charts).flatMap((chart) => renderInBothThemes(chartPicture(chart, read))),
  ];
}

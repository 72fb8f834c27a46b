import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { renderInBothThemes } from '../../packaging/svg.ts';
import { chartDefinitions, chartPicture } from './charts.ts';
import { renderPerformancePage } from './page.ts';
import { readResults } from './results.ts';
import { updateSummary } from './summary.ts';

const readme = join(import.meta.dirname, '..', '..', 'README.md');

/** The performance page, its charts and a part of the README. They are generated from the committed results. */
export const performancePages: readonly { readonly path: string; render(): string }[] = [
  { path: 'docs/operating/performance.md', render: () => renderPerformancePage(readResults()) },
  { path: 'README.md', render: () => updateSummary(readFileSync(readme, 'utf8'), readResults()) },
  ...chartDefinitions.flatMap((definition) => renderInBothThemes(chartPicture(definition, readResults))),
];

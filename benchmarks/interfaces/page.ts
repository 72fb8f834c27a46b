import { formatMachine } from '../report/rows.ts';
import { formatMedian, formatNumber, medianOf } from '../statistics.ts';
import { type ComparisonName, comparisonNames, comparisons, type InterfaceResults, type Round, ratiosOf } from './results.ts';

/** Writes the section of docs/operating/performance.md about the interfaces that Apache Kafka does not have. */
export function renderInterfaces({ isSmokeTest, comparisons: results }: InterfaceResults): string {
  const runs = Object.values(results).map(({ run }) => `${run.date}, with version ${run.version} on ${formatMachine(run.machine)}`);
  const origin = runs.length === 0 ? '' : ` These numbers are from ${[...new Set(runs)].join('; and from ')}.`;
  const rows = comparisonNames.map((name) => {
    const { cost, reference, target } = comparisons[name];
    const rounds = results[name]?.rounds;
    const [ours, theirs, ratio] = rounds === undefined ? ['not measured', '', ''] : formatRounds(name, rounds);
    return `| \`${name}\` | ${cost} | ${ours} | ${reference}${theirs && `: ${theirs}`} | ${ratio} | ${target} |`;
  });
  return `## Our own interfaces
Apache Kafka has no HTTP API and no \`reset()\`. So each row compares a cost with that of a smaller job, or of a simpler way to do the job. Lower is better, and the target is the ratio that we aim for. A range in parentheses is that of the rounds.
Unless a row says otherwise, it has one broker on disk, records of about 100 B, and counts the broker's CPU time.

\`npm run benchmark interfaces NAME\` measures one row.${origin}
${isSmokeTest ? '\n**This run was a smoke test.** Its numbers are not reliable.\n' : ''}
| name | what | cost | compared with | ratio | target |
|---|---|---|---|---|---|
${rows.join('\n')}
`;
}

/** Formats the median cost, the median of the reference, and their ratio with its range. */
export function formatRounds(name: ComparisonName, rounds: readonly Round[]): [cost: string, reference: string, ratio: string] {
  const median = (side: keyof Round) => `${formatNumber(medianOf(rounds.map((round) => round[side])))} ${comparisons[name].unit}`;
  return [median('cost'), median('reference'), formatMedian(ratiosOf(rounds))];
}

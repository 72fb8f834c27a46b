/** Formats the report of `explore`: what the service did, where the fault happened, what was expected, and the usual fix. */
import { inspect } from 'node:util';
import { pluralize } from '#text';
import type { Exploration } from '../api.ts';
import { advice } from '../faults/advice.ts';
import { nameOfFault, type PlannedFault } from '../faults/fault-name.ts';
import { faults } from '../faults/fault-table.ts';
import type { History } from '../observe/history.ts';
import type { RunResult } from '../observe/observation.ts';
import { messageOf } from '../observe/story.ts';
import type { Wording } from '../wording.ts';
import type { Plan } from './plan.ts';

const linesBeforeFault = 4;
const maxStoryLines = 16;
const maxErrorLines = 12;
const maxServiceErrors = 4;

/** The faults that reveal the same bug. The report describes only the run of the first fault, step by step. */
export interface Bug {
  readonly history: History;
  /** Undefined if the history fits no known cause. */
  readonly advice: string | undefined;
  readonly faults: PlannedFault[];
  readonly result: RunResult;
}

export function describeBugs(bugs: readonly Bug[], { subject }: Wording, isExactlyOnce: boolean): string {
  const describe = ({ history, advice: remedy, faults: [first, ...others], result }: Bug, index: number) =>
    [
      `${index === 0 ? `The ${subject} passes without faults, but fails` : 'It also fails'} if ${faults[first!.kind].condition}:`,
      describeFailure(result),
      history.text,
      remedy === advice.repeat ? adviseOnService(result, isExactlyOnce) : remedy,
      others.length > 0 && `The ${subject} also fails with ${others.map(nameOfFault).join(', ')}.`,
      `Repeat this run: KAFKA_FAULT='${nameOfFault(first!)}'`,
      ...describeErrors(result),
    ]
      .filter(Boolean)
      .join('\n');
  return bugs.map(describe).join('\n\n');
}

function adviseOnService({ seen }: RunResult, isExactlyOnce: boolean): string {
  if (seen.trace.usesStreams) return advice.streams;
  return isExactlyOnce ? advice.transaction : advice.repeat;
}

/** Formats the report of a failed run: the steps before and after the fault, and then the error. */
export function describeFailure({ story, failure }: RunResult): string {
  const from = Math.max(0, story.findIndex(({ isFault }) => isFault) - linesBeforeFault);
  const lines = story
    .slice(from)
    .map(({ text, isFault, count }) => `  ${isFault ? '>' : ' '} ${text}${count > 1 ? ` (${count} times)` : ''}`);
  const error = [...messageOf(failure!.error).split('\n'), ...describeValues(failure!.error)].filter((line) => line.trim() !== '');
  return [...(from > 0 ? ['    ...'] : []), ...shorten(lines, maxStoryLines), ...shorten(error.map(indent), maxErrorLines)].join('\n');
}

export function describeErrors({ errors }: RunResult): string[] {
  return errors.length === 0 ? [] : ['The last lines of output that look like errors:', ...errors.slice(-maxServiceErrors).map(indent)];
}

/**
 * Formats the expected and actual values if Vitest has truncated them in an assertion message. The report needs these values, because
 * Vitest shows a diff only for the first bug.
 */
function describeValues(error: unknown): string[] {
  const { actual, expected } = Object(error) as { actual?: unknown; expected?: unknown };
  if (expected === undefined || !/…|\[ Array\(/.test(messageOf(error))) return [];
  return Object.entries({ expected, actual }).map(
    ([name, value]) => `${name}: ${inspect(value, { breakLength: 1000, maxArrayLength: 10 })}`,
  );
}

/** The outcomes of the faults that revealed no bug. */
export interface Tally extends Pick<Exploration, 'notJudged'>, Pick<Plan, 'notTried'> {
  /** The remarks on each fault with which the test has passed. */
  readonly passed: ReadonlyMap<string, readonly string[]>;
  readonly repeatsInput: boolean;
}

/** Summarizes an exploration without a bug. */
export function summarize(tally: Tally, { subject, judge }: Wording): string {
  const { passed, notJudged, notTried } = tally;
  const reasons = [...listByReason('Not judged', notJudged), ...listByReason('Not tried', notTried.map(joinRemedy))];
  if (passed.size === 0) return [`No fault could be judged, so the ${subject} has not been explored.`, ...reasons].join('\n');
  const plain = [...passed.keys()].filter((name) => passed.get(name)!.length === 0);
  const byKind = Array.from(Map.groupBy(plain, (name) => name.split(':')[0]).values(), (names) => indent(names.join(', ')));
  const heading = `The ${subject} passed with ${pluralize(passed.size, 'fault')}, judged only by ${judge}:`;
  return [heading, ...byKind, ...listRemarks(tally), ...describeGaps(tally)].join('\n');
}

/** Summarizes the faults that have shown no bug, for the end of a report. Empty if there are none. */
export function summarizeOthers(tally: Tally, { subject }: Wording): string {
  const remarked = listRemarks(tally);
  const heading = `The ${subject} passed with ${pluralize(tally.passed.size, 'other fault')}${remarked.length > 0 ? ', among them:' : '.'}`;
  return [...(tally.passed.size === 0 ? [] : [heading]), ...remarked, ...describeGaps(tally)].join('\n');
}

export function joinRemedy({ fault, reason, remedy }: Plan['notTried'][number]): Exploration['notTried'][number] {
  return { fault, reason: remedy === undefined ? reason : `${reason}: ${remedy}` };
}

/** Names each remark once, after its faults. */
function listRemarks({ passed }: Tally): string[] {
  const faultsOf = (remark: string) => [...passed.keys()].filter((name) => passed.get(name)!.includes(remark)).join(', ');
  const lines = Map.groupBy(new Set([...passed.values()].flat()), faultsOf);
  return Array.from(lines, ([names, remarks]) =>
    indent(`${names}, but ${names.includes(',') ? 'in each run ' : ''}${remarks.join(', and ')}`),
  );
}

/** Names only one next step, so that a summary stays short. The result has all reasons. */
function describeGaps({ notJudged, notTried, repeatsInput }: Tally): string[] {
  const next = notTried.find(({ remedy }) => remedy !== undefined);
  const names = notTried.flatMap(({ fault, remedy, lacksPlace }) => (lacksPlace && !remedy ? [] : fault)).join(', ');
  return [
    ...(repeatsInput ? ['The input repeats a record, so a later copy can hide the loss of an earlier one.'] : []),
    ...listByReason('Not judged', notJudged),
    ...(names === '' ? [] : [`Not tried: ${names}.${next === undefined ? '' : ` To try ${next.fault}, ${next.remedy}.`}`]),
  ];
}

function listByReason(heading: string, gaps: Exploration['notTried']): string[] {
  return Array.from(
    Map.groupBy(gaps, ({ reason }) => reason),
    ([reason, faults]) => `${heading}: ${faults.map(({ fault }) => fault).join(', ')} (${reason}).`,
  );
}

function indent(line: string): string {
  return `  ${line}`;
}

/** Keeps the last lines too, because the commit often comes there. */
function shorten(lines: readonly string[], count: number): readonly string[] {
  return lines.length <= count ? lines : [...lines.slice(0, count - 5), '    ...', ...lines.slice(-4)];
}

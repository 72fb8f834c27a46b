import { applyImport, countChanges, type ImportPlan, type ImportResult, planImport, readContent } from '#migrate/schemas/index.ts';
import { nodePlatform } from '#platform';
import { RegistryError, type SchemaRegistry } from '#schemas';
import { pluralize } from '#text';
import { CliError } from '../cli-error.ts';
import { type Progress, progressBar } from '../common/progress.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printJson, printNotice } from '../print.ts';
import { StopRequest } from '../records/stop-request.ts';
import { connectToUrl, type RegistryFlags, toCliError, withRegistry } from './with-registry.ts';

const progressLines = { lineIntervalMs: 10_000 };
const maxShownProblems = 50;

export interface SchemaImportFlags extends RegistryFlags {
  sourceConfig?: string;
  dryRun?: boolean;
}

/**
 * `schema import`: copies the missing schemas from another registry. Keeps no state, because the target registry itself shows the progress.
 */
export async function schemaImport(url: string, flags: SchemaImportFlags): Promise<ExitCode> {
  const source = await connectToUrl(url, '--source-config', flags.sourceConfig);
  return withRegistry(flags, async (target) => {
    const content = await withProgress('Reading the source', (onProgress) => readContent(source, onProgress)).catch((error: unknown) => {
      if (!(error instanceof RegistryError)) throw error;
      const { message, exitCode } = toCliError(error, error.status === 401 ? ' Put the login into the file of --source-config.' : '');
      throw new CliError(`Cannot read the source: ${message}`, exitCode, { cause: error });
    });
    const plan = await withProgress('Comparing', (onProgress) => planImport(content, target, onProgress));
    const { conflicts, existing } = plan;
    const executed = !flags.dryRun && conflicts.length === 0;
    const planned = { copied: plan.missing.length, deleted: plan.deletions.length, configs: plan.configs.size, modes: plan.modes.size };
    const { code, ...result } = executed ? await execute(target, plan) : { ...planned, rejected: [], code: exitCodes.ok };
    if (flags.json) printJson({ executed, ...result, existing, conflicts });
    if (conflicts.length > 0)
      throw new CliError(`The registries have ${pluralize(conflicts.length, 'conflict')}. Nothing changed.`, exitCodes.incompatible, {
        help: `${listProblems(conflicts)}\nRecords name their schema by its id, so ids cannot change. Import into a registry without these schemas.`,
      });
    if (!flags.json) print(summarize(result, existing, executed));
    if (result.rejected.length > 0) {
      const message = `The registry has rejected ${pluralize(result.rejected.length, 'change')}.`;
      throw new CliError(message, code || exitCodes.invalidSchema, { help: listProblems(result.rejected) });
    }
    return code;
  });
}

async function withProgress<T>(label: string, work: (onProgress: (done: number, total: number) => void) => Promise<T>): Promise<T> {
  // Create the progress bar in the first callback, because the total is not known earlier.
  let progress: Promise<Progress> | undefined;
  let isOver = false;
  try {
    return await work((done, total) => {
      if (!isOver) void (progress ??= progressBar(label, total, undefined, progressLines)).then((bar) => bar.at(done));
    });
  } finally {
    isOver = true;
    (await progress)?.end();
  }
}

async function execute(target: SchemaRegistry, plan: ImportPlan): Promise<ImportResult & { code: ExitCode }> {
  for (const scope of plan.leftInImport) printNotice(`note: ${scope ?? 'the registry'} is in the mode IMPORT. This run ends that mode.`);
  const progress = await progressBar('Importing', countChanges(plan), undefined, progressLines);
  const stop = new StopRequest(nodePlatform().clock);
  let isModeRestored = true;
  try {
    const result = await applyImport(target, plan, {
      isStopped: () => stop.code !== undefined,
      onProgress: progress.at,
      onModeNotRestored: (scope, { message }) => {
        isModeRestored = false;
        progress.note(`warning: ${scope ?? 'the registry'} may still be in the mode IMPORT. Run the command again to end it. ${message}`);
      },
    });
    if (stop.code !== undefined) progress.note('Interrupted. Run the command again to continue.');
    return { ...result, code: stop.code ?? (isModeRestored ? exitCodes.ok : exitCodes.notReady) };
  } finally {
    progress.end();
    stop.removeHandlers();
  }
}

function summarize({ copied, deleted, configs, modes }: ImportResult, existing: number, executed: boolean): string {
  const counts = `${pluralize(copied, 'version')}, ${pluralize(deleted, 'soft deletion')}, ${pluralize(configs, 'config')} and ${pluralize(modes, 'mode')}`;
  const skipped = existing === 0 ? '' : ` ${pluralize(existing, 'version')} already existed.`;
  return executed ? `Copied ${counts}.${skipped}\n` : `Would copy ${counts}.${skipped}\nDry run, nothing changed.\n`;
}

function listProblems(problems: readonly string[]): string {
  const more = problems.length > maxShownProblems ? [`... and ${problems.length - maxShownProblems} more. --json prints all.`] : [];
  return [...problems.slice(0, maxShownProblems), ...more].map((line) => `  ${line}`).join('\n');
}

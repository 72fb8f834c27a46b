import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { missingPrograms, thirdParty } from '../../compatibility/clients/installed.ts';
import { KafkaTools } from '../../compatibility/clients/kafka-tools.ts';

/** File types that kafka-dump-log can read. */
const dumpLogFileTypes = ['.log', '.index', '.timeindex', '.snapshot', '.checkpoint'] as const;

export interface FilesReport {
  /** Number of checked files, by file type. */
  readonly files: Readonly<Record<string, number>>;
  /** Number of record batches in all .log and .checkpoint files. */
  readonly batches: number;
  readonly problems: readonly string[];
}

/**
 * Checks the data directory of a stopped broker with Kafka's own tool kafka-dump-log: all logs, indexes, time indexes, producer snapshots
 * and metadata snapshots. Returns all errors.
 */
export async function checkFiles(directory: string, tools: KafkaTools): Promise<FilesReport> {
  const files: Record<string, number> = {};
  const problems: string[] = [];
  let batches = 0;
  for (const partition of readdirSync(directory, { withFileTypes: true })) {
    if (!partition.isDirectory()) continue;
    for (const name of readdirSync(join(directory, partition.name)).sort()) {
      const ending = dumpLogFileTypes.find((known) => name.endsWith(known));
      if (ending === undefined) continue;
      const file = join(directory, partition.name, name);
      files[ending] = (files[ending] ?? 0) + 1;
      const { code, output } = await tools.run('dumpLog', ['--files', file, ...dumpLogFlagsFor(partition.name, ending)]);
      const found = output.match(/^baseOffset: /gm)?.length ?? 0;
      batches += found;
      const wrong = dumpLogErrors(output);
      if (code !== 0) wrong.push(`dump-log exited with ${code}`);
      if ((ending === '.log' || ending === '.checkpoint') && found === 0 && statSync(file).size > 0)
        wrong.push('dump-log finds no batches');
      problems.push(...wrong.map((line) => `${file}: ${line}`));
    }
  }
  return { files, batches, problems };
}

function dumpLogFlagsFor(partition: string, ending: (typeof dumpLogFileTypes)[number]): string[] {
  if (ending === '.index' || ending === '.timeindex') return ['--verify-index-only'];
  if (ending === '.snapshot') return [];
  return partition.startsWith('__cluster_metadata-') ? ['--cluster-metadata-decoder'] : ['--deep-iteration'];
}

/** Finds the lines in which kafka-dump-log reports an error. */
export function dumpLogErrors(output: string): string[] {
  return output.split('\n').filter((line) => {
    if (line.startsWith('baseOffset: ')) return !line.includes(' isvalid: true');
    // Ignore these two lines, which kafka-dump-log prints for every log that does not start at offset 0.
    // In the line "N is followed by", only -1 is harmless. Any other number shows an error.
    if (line.startsWith('Non-consecutive offsets in ') || line.startsWith('  -1 is followed by ')) return false;
    if (line.startsWith('|')) return /isvalid: false|Error at \d+, skipping/.test(line);
    return /invalid|mismatch|out of order|is followed by|corrupt|error|exception|skipping|could not|cannot|ignoring/i.test(line);
  });
}

if (import.meta.main) {
  const { positionals } = parseArgs({ allowPositionals: true });
  if (positionals.length === 0) {
    console.error(
      "usage: node test/campaigns/crash/check-files.ts DATA-DIRECTORY...\nRuns Kafka's dump-log on every file in the data directories of stopped brokers.",
    );
    process.exit(2);
  }
  if (thirdParty.kafkaTools === undefined) {
    console.error(missingPrograms().join('\n'));
    process.exit(1);
  }
  const tools = new KafkaTools();
  let isRight = true;
  for (const directory of positionals) {
    const { files, batches, problems } = await checkFiles(directory, tools);
    const kinds = Object.entries(files).map(([ending, count]) => `${count} ${ending}`);
    console.log(
      `${directory}: ${kinds.join(', ')}; ${batches} batches; ${problems.length === 0 ? 'no problems' : `${problems.length} problems`}`,
    );
    for (const problem of problems.slice(0, 50)) console.log(`  ${problem}`);
    isRight &&= problems.length === 0;
  }
  tools.stop();
  process.exitCode = isRight ? 0 : 1;
}

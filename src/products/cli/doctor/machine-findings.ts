import type { Finding } from '#admin/health/index.ts';
import { fullDiskGuide } from '#metadata';
import { requiredNodeVersion } from '#platform';
import { commandLine } from '#util';

/** Limits for free disk space: `doctor` warns below 5 GB, and the check fails below 0.5 GB. */
const warnBelowBytes = 5e9;
const failBelowBytes = 5e8;

export function nodeVersionFinding(version: string): Finding {
  const requiredVersion = requiredNodeVersion(version);
  return {
    what: 'Node',
    seen: version,
    ...(requiredVersion === undefined ? { level: 'ok' } : { level: 'fail', advice: `Use ${requiredVersion}.` }),
  };
}

/** @param bytes free space; undefined if the system does not report it */
export function diskFinding(directory: string, bytes: number | undefined): Finding {
  const what = `Disk of ${directory}`;
  if (bytes === undefined) return { what, level: 'warn', seen: 'free space unknown', advice: 'Check the free space, for example with df.' };
  const seen = `${(bytes / 1e9).toFixed(1)} GB free`;
  if (bytes < failBelowBytes)
    return { what, level: 'fail', seen, advice: `Free some space, or choose another directory with --data. ${fullDiskGuide}` };
  if (bytes < warnBelowBytes)
    return { what, level: 'warn', seen, advice: `Free some space. A broker with a full disk rejects new records. ${fullDiskGuide}` };
  return { what, level: 'ok', seen };
}

/** @param problem the reason why the port cannot be used; undefined if it is free */
export function portFinding(port: number, problem: string | undefined): Finding {
  const what = `Port ${port}`;
  if (problem === undefined) return { what, level: 'ok', seen: 'free' };
  return {
    what,
    level: 'warn',
    seen: problem,
    advice: `If another program uses the port, choose another one, as in \`${commandLine`up --port=${port + 100}`}\`. If it is your broker, check it: ${commandLine`doctor --bootstrap-server=localhost:${port}`}`,
  };
}

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');

/**
 * Returns the interpreter that the variable PYTHON names, or else the one of .python-version. The result is a full path, because
 * version managers such as pyenv read that file only inside the repository.
 */
export function findPython(): string {
  const version = readFileSync(join(root, '.python-version'), 'utf8').trim();
  const command = process.env['PYTHON'] ?? (process.platform === 'win32' ? 'python' : `python${version}`);
  try {
    return execFileSync(command, ['-X', 'utf8', '-c', 'import sys; print(sys.executable)'], { cwd: root, encoding: 'utf8' }).trim();
  } catch (cause) {
    throw new Error(`Cannot run ${command}. Install Python ${version}, or name an interpreter in the variable PYTHON.`, { cause });
  }
}

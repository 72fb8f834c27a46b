import { join } from 'node:path';
import { installWheel } from '../test/packaging/python/environment.ts';

if (process.argv.includes('--help')) {
  console.log(`npm run benchmark python -- [--rounds N]
Builds the wheel, installs it in a new virtual environment, and measures the time until a cluster is ready. Needs Python with venv.`);
  process.exit(0);
}

using python = await installWheel();
const { code, stdout, stderr } = await python.run('python', [join(import.meta.dirname, 'python_start.py'), ...process.argv.slice(2)]);
console.log((stdout + stderr).trimEnd());
process.exitCode = code ?? 1;

/**
 * Builds dist-executable/kafka-lite-cluster, a single file that contains Node and this program, for the current platform.
 * It contains the Node.js of embedded-node.ts, which needs postject for that.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { bundle, root } from './bundle.ts';
import { installEmbeddedNode } from './embedded-node.ts';
import { localPlatform } from './maven-artifacts.ts';

const require = createRequire(import.meta.url);
/** The package has no types. */
const { inject } = require('postject') as {
  inject(file: string, resource: string, data: Buffer, options: { sentinelFuse: string; machoSegmentName: string }): Promise<void>;
};

const extension = process.platform === 'win32' ? '.exe' : '';
const node = installEmbeddedNode(localPlatform).program;
const outDir = join(root, 'dist-executable');
const bundleDirectory = join(outDir, 'bundle');
const executable = join(outDir, `kafka-lite-cluster${extension}`);
const seaConfigFile = join(outDir, 'sea-config.json');
const blobFile = join(outDir, 'sea.blob');

await bundle({ main: 'src/main.ts' }, bundleDirectory, { isOneFile: true });
// The path of the script is relative, because the executable keeps it.
writeFileSync(seaConfigFile, JSON.stringify({ main: 'bundle/main.cjs', output: blobFile, disableExperimentalSEAWarning: true }));
execFileSync(node, ['--experimental-sea-config', seaConfigFile], { cwd: outDir, stdio: ['ignore', 'ignore', 'inherit'] });
rmSync(executable, { force: true });
copyFileSync(node, executable);
if (process.platform === 'darwin') execFileSync('codesign', ['--remove-signature', executable], { stdio: 'inherit' });
// Node's documentation of single executable applications defines these names.
await inject(executable, 'NODE_SEA_BLOB', readFileSync(blobFile), {
  sentinelFuse: 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2',
  machoSegmentName: 'NODE_SEA',
});
// macOS kills a program whose signature does not match its content. An ad hoc signature needs no certificate.
if (process.platform === 'darwin') execFileSync('codesign', ['--force', '--sign', '-', executable], { stdio: 'inherit' });
process.stdout.write(`${executable} (${Math.round(statSync(executable).size / 2 ** 20)} MiB)\n`);

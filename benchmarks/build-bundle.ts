/** A child process of program.ts. Bundles the npm package into the directory that its argument names. */
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundle, entryPoints, root } from '../packaging/bundle.ts';

const directory = process.argv[2]!;
writeFileSync(join(directory, 'package.json'), '{ "type": "module" }\n');
// The bundle loads its optional native dependencies from node_modules.
symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'), 'junction');
await bundle(entryPoints, join(directory, 'dist'), { isOneFile: false });

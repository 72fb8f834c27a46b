/**
 * `npm run maven [-- DIRECTORY [PLATFORM]]` builds the Java module into a Maven repository, by default the local one in ~/.m2.
 * It skips the tests and Javadoc, and includes Node.js only for one platform, such as linux-arm64. The default is this platform.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { spawnSync } from 'cross-spawn';
import manifest from '../package.json' with { type: 'json' };
import { groupId, mainArtifact } from './maven-artifacts.ts';

const repository = resolve(process.argv[2] ?? join(homedir(), '.m2', 'repository'));
// Leave java/target alone: it may have classes that were compiled for other versions of Spring.
using target = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-maven-'));
const args = [
  ...['--batch-mode', '--quiet', '--file=parent', '--projects=!:kafka-lite-cluster-parent', 'deploy'],
  ...['test', 'javadoc', 'install'].map((step) => `-Dmaven.${step}.skip=true`),
  `-Dplatforms=${process.argv[3] ?? 'local'}`,
  `-Dtarget=${target.path}/\${project.artifactId}`,
  `-DaltDeploymentRepository=local::${pathToFileURL(repository)}`,
];

const { status, error } = spawnSync('mvn', args, { cwd: join(import.meta.dirname, '..', 'java'), stdio: ['ignore', 2, 2] });

if (error) console.error(`Cannot run mvn: ${error.message}. Install Maven 3.10 and JDK 25, or later versions.`);
if (status === 0) console.log(`${groupId}:${mainArtifact}:${manifest.version} is in ${repository}`);
else process.exitCode = 1;

/**
 * `node packaging/publish-maven.ts DIRECTORY [--dry-run]` publishes the Maven repository that build-maven.ts has written to Maven Central.
 * It needs jar, gpg with the signing key, the variable MAVEN_CENTRAL_TOKEN, and no node_modules. A dry run needs only jar.
 *
 * The Central Portal takes all artifacts as one signed zip file, and publishes all or none: https://central.sonatype.org/publish/publish-portal-api/
 */
import { globSync, mkdtempDisposableSync, openAsBlob } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { groupId, mainArtifact } from './maven-artifacts.ts';
import { type Publication, read, runPublisher } from './publish-release.ts';

export interface Portal {
  /** The address of the publisher API. */
  readonly url: string;
  /** The user token, as USERNAME:PASSWORD. */
  readonly token: string | undefined;
  readonly pollIntervalMs: number;
}

/** Signs the artifacts in their directory, uploads them, and waits until the portal accepts them. Skips a published version. */
export async function publishModule(publication: Publication, portal: Portal): Promise<void> {
  const { version, directory, isDryRun, log } = publication;
  const files = globSync(`**/${version}/*.{jar,pom}`, { cwd: directory });
  if (files.length === 0) throw new Error(`${directory} has no artifacts of version ${version}. Re-run all jobs.`);
  if (!isDryRun) {
    const answer = await request(portal, 'GET', 'published', { namespace: groupId, name: mainArtifact, version });
    if ((JSON.parse(answer) as { published: boolean }).published) return log(`Maven Central already has ${version}.`);
    for (const file of files) read(publication, 'gpg', '--batch', '--yes', '--armor', '--detach-sign', join(directory, file));
  }
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-release-'));
  const bundle = join(folder.path, 'bundle.zip');
  read(publication, 'jar', '--create', '--no-manifest', '--no-compress', `--file=${bundle}`, '-C', directory, '.');
  log(`${isDryRun ? 'Dry run, skipped' : 'Running'}: the upload of ${files.length} signed files to Maven Central`);
  if (isDryRun) return;
  const form = new FormData();
  form.append('bundle', await openAsBlob(bundle), 'bundle.zip');
  const id = await request(portal, 'POST', 'upload', { name: `${mainArtifact}-${version}`, publishingType: 'AUTOMATIC' }, form);
  await waitUntilAccepted(portal, id.trim());
  log(`Maven Central has accepted ${version}. Users can download it within about an hour.`);
}

/** Does not wait for the end of PUBLISHING, which is slow and needs nothing from us. The job's timeout ends a hang. */
async function waitUntilAccepted(portal: Portal, id: string): Promise<void> {
  for (;;) {
    const status = JSON.parse(await request(portal, 'POST', 'status', { id })) as { deploymentState: string; errors?: unknown };
    if (['PUBLISHING', 'PUBLISHED'].includes(status.deploymentState)) return;
    if (!['PENDING', 'VALIDATING', 'VALIDATED'].includes(status.deploymentState))
      throw new Error(
        `Maven Central reports ${status.deploymentState} for the deployment ${id}. Fix the cause, and re-run this job.\n` +
          JSON.stringify(status.errors, undefined, 2),
      );
    await sleep(portal.pollIntervalMs);
  }
}

/** @returns the text of the response @throws Error unless the request succeeds */
async function request(portal: Portal, method: string, path: string, query: Record<string, string>, body?: FormData): Promise<string> {
  if (!portal.token) throw new Error('MAVEN_CENTRAL_TOKEN is not set. See "Prepare Maven Central" in docs/internals/releasing.md.');
  const headers = { authorization: `Bearer ${btoa(portal.token.trim())}` };
  const failure = (cause: string) =>
    new Error(`The request "${path}" to Maven Central failed: ${cause}\nFix the cause, and re-run this job.`);
  const response = await fetch(`${portal.url}/${path}?${new URLSearchParams(query)}`, { method, headers, body: body ?? null }).catch(
    (error: Error) => Promise.reject(failure(String(error.cause ?? error))),
  );
  const text = await response.text();
  if (!response.ok) throw failure(`status ${response.status} ${text}`);
  return text;
}

if (process.argv[1] === import.meta.filename) {
  const portal = {
    url: 'https://central.sonatype.com/api/v1/publisher',
    token: process.env['MAVEN_CENTRAL_TOKEN'],
    pollIntervalMs: 10_000,
  };
  await runPublisher((publication) => publishModule(publication, portal));
}

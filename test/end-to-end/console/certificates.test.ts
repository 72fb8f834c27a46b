/** A failover in a browser that does not trust the cluster's CA, and has accepted only the certificate of one broker. */
import { createHash, X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import { credentialsIn } from '#certificates';
import { freePorts } from '../../support/ports.ts';
import { SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';
import { ConsoleBrowser, hasChromium } from './console-browser.ts';

const eventually = { timeout: timeoutMs };

/** The SHA-256 of a certificate's public key, as Chromium lists the keys that it accepts. */
function hashPublicKey(pem: string): string {
  const key = new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha256').update(key).digest('base64');
}

test.skipIf(!hasChromium)(
  'if the only accepted broker stops, the page shows one error with links to the others, and recovers when the broker is back',
  { timeout: 600_000 },
  async () => {
    const ports = await freePorts(3);
    await using cluster = new SecureCluster(ports, { args: [] });
    await (await cluster.start(1)).untilError('the cluster is secure', timeoutMs);
    for (const id of [2, 3]) await cluster.start(id, { joinToken: await cluster.command('join-token') });
    await cluster.command('topic', 'create', 'orders', '--replication-factor=3');
    const accepted = hashPublicKey(cluster.securityFile(1, 'broker.pem'));
    await using browser = await ConsoleBrowser.launch([`--ignore-certificate-errors-spki-list=${accepted}`]);
    const page = await browser.open(`https://localhost:${ports[0]}/console/topics`);
    const { user, password } = credentialsIn(cluster.clientSettings)!;
    await page.getByLabel('User').fill(user, eventually);
    await page.getByLabel('Password').fill(password);
    await page.getByRole('button', { name: 'Log in' }).click();
    await page.getByRole('link', { name: 'orders' }).waitFor(eventually);

    await cluster.stop(1);

    await page.getByText('Cannot load the topics.').waitFor(eventually);
    expect(await page.getByRole('alert').allInnerTexts()).toEqual([expect.stringMatching(/^The page reaches no broker.*its certificate/)]);
    const link = (await page.getByRole('link', { name: 'broker 2' }).getAttribute('href'))!;
    expect(link).toBe(`https://localhost:${ports[1]}/console/topics`);
    await expect((await page.context().newPage()).goto(link)).rejects.toThrow('ERR_CERT_AUTHORITY_INVALID');
    await cluster.start(1);
    await page
      .getByText(/reaches no broker|Cannot load/)
      .first()
      .waitFor({ ...eventually, state: 'detached' });
    await page.getByRole('link', { name: 'orders' }).waitFor();
    expect(browser.errors).toEqual([]);
  },
);

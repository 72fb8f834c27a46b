import { expect, test } from 'vitest';
import { memoryDisk, NodeClock } from '#platform';
import { ClusterCertificates, createKey, openAuthorizer, SecurityFiles } from '#security';
import { brokerPrincipal, type ClientConnection, type Principal } from '#transport';
import { Caller } from '../../requests/caller.ts';
import { handleAlterCertificates, handleIssueCertificate } from './certificates.ts';
import type { LoginDependencies } from './dependencies.ts';

const admin: Principal = { type: 'User', name: 'admin' };
const { publicKey } = createKey();

/** Broker 1 in the middle of a rotation, with the keys of both CAs. Broker 2 has connected with a certificate of the old one. */
async function contextOf(principal: Principal, protocol: string | undefined) {
  const files = new SecurityFiles({ disk: memoryDisk(), clock: new NodeClock(), dataDirectory: '/data' });
  await files.createAuthority();
  await files.renewCertificate(2, []);
  await files.createAuthority();
  const certificates = new ClusterCertificates({ clock: new NodeClock(), files, brokerId: 1, hosts: () => [] });
  const channelBinding = Buffer.alloc(32);
  const connection = { listener: { protocol }, channelBinding, onClose() {} } as unknown as ClientConnection;
  certificates.acceptBroker(2, certificates.prove(channelBinding), connection);
  const caller = new Caller({ principal, clientId: null, ...(protocol && { connection }) }, openAuthorizer);
  const [old, next] = files.authorities().map(({ id }) => id) as [string, string];
  return {
    ids: { old, next },
    context: { caller, apiVersion: 0 },
    dependencies: { certificates, audit: { change() {} } } as unknown as LoginDependencies,
  };
}

test.each([
  { who: 'a broker', principal: brokerPrincipal(2), protocol: 'SASL_SSL', brokerId: 2, ca: 'old', isIssued: true },
  { who: 'a broker', principal: brokerPrincipal(2), protocol: 'SASL_SSL', brokerId: 3, ca: 'old', isIssued: false },
  { who: 'a broker', principal: brokerPrincipal(2), protocol: 'SASL_SSL', brokerId: 2, ca: 'next', isIssued: false },
  { who: 'an admin', principal: admin, protocol: 'SASL_SSL', brokerId: 2, ca: 'next', isIssued: true },
  { who: 'an admin without TLS', principal: admin, protocol: 'SASL_PLAINTEXT', brokerId: 2, ca: 'next', isIssued: false },
  { who: 'an admin in an Envelope', principal: admin, protocol: undefined, brokerId: 2, ca: 'next', isIssued: false },
] as const)(
  '$who gets a certificate for id $brokerId from the $ca CA: $isIssued',
  async ({ principal, protocol, brokerId, ca, isIssued }) => {
    const { ids, context, dependencies } = await contextOf(principal, protocol);

    const response = Promise.resolve(
      handleIssueCertificate.bind(dependencies).handle({ authorityId: ids[ca], brokerId, hosts: [], publicKey }, context),
    );

    if (isIssued) expect(await response).toMatchObject({ chain: expect.stringContaining('BEGIN CERTIFICATE') });
    else await expect(response).rejects.toThrow('only a user who connects with TLS');
  },
);

test('a broker cannot change the CAs of another broker', async () => {
  const { ids, context, dependencies } = await contextOf(brokerPrincipal(2), 'SASL_SSL');
  const request = { step: 'retire', expectedAuthorityIds: [ids.old, ids.next], certificates: '', secret: '' };

  await expect(handleAlterCertificates.bind(dependencies).handle(request, context)).rejects.toThrow('only a user who connects with TLS');
});

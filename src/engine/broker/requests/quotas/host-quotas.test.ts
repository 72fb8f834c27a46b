import { expect, test, vi } from 'vitest';
import { silentLogger } from '#platform';
import { HostQuotas } from './host-quotas.ts';
import { QuotaLimits } from './quota-limits.ts';
import { createQuotasImage } from './testing.ts';

const name = 'connection_creation_rate';

test("a host name's quota applies to the host's IP addresses that have no quota of their own, until it is removed", async () => {
  const resolve = vi.fn(async () => ['10.0.0.1', '10.0.0.2']);
  const warn = vi.fn();
  const quotas = new HostQuotas({ network: { resolve }, log: { ...silentLogger, warn } });
  const limits = () => ['10.0.0.1', '10.0.0.2', '10.0.0.3'].map((ip) => new QuotaLimits(name, quotas).ofAddress(ip)?.limit);
  const ofAddress = [{ ip: '10.0.0.2' }, 7] as const;

  quotas.apply(createQuotasImage(name, [[{ ip: 'client.example.org' }, 5], ofAddress]));
  await expect.poll(() => warn.mock.calls).toHaveLength(1);
  expect(limits()).toEqual([5, 7, undefined]);

  quotas.apply(createQuotasImage(name, [ofAddress]));
  expect(limits()).toEqual([undefined, 7, undefined]);
  expect(resolve.mock.calls).toEqual([['client.example.org']]);
});

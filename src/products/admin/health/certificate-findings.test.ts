import { expect, test } from 'vitest';
import { certificateFindings } from './certificate-findings.ts';

const dayMs = 86_400_000;

test('a certificate that expires within 30 days is reported with its broker', () => {
  const findings = certificateFindings([
    { id: 1, remainingMs: 300 * dayMs },
    { id: 2, remainingMs: 12.5 * dayMs },
  ]);

  expect(findings).toEqual([
    { what: 'Certificate of broker 2', level: 'warn', seen: 'expires in 12 days', advice: expect.stringContaining('Renew') },
  ]);
});

test('valid certificates are reported with the earliest expiry', () => {
  expect(certificateFindings([{ id: 1, remainingMs: 300 * dayMs }])).toMatchObject([{ level: 'ok', seen: 'valid for at least 300 days' }]);
});

test('the certificates are unknown, and not valid, if one of them was not read', () => {
  const findings = certificateFindings([
    { id: 1, remainingMs: 300 * dayMs },
    { id: 2, remainingMs: undefined },
  ]);

  expect(findings).toEqual([{ what: 'Certificates', level: 'note', seen: 'unknown, because the TLS handshake with broker 2 failed' }]);
  expect(certificateFindings([])).toMatchObject([{ level: 'note', seen: 'unknown, because no broker is reachable' }]);
});

import { certificateAdvice, describeExpiry } from '#security';
import type { Finding } from './finding.ts';

const dayMs = 86_400_000;

/** When the certificate of a broker expires. */
export interface CertificateExpiry {
  readonly id: number;
  /** Milliseconds until the certificate expires. */
  readonly remainingMs: number;
}

/** Warns about certificates that expire within 30 days. Clients cannot connect to a broker with an expired certificate. */
export function certificateFindings(certificates: readonly CertificateExpiry[]): Finding[] {
  if (certificates.length === 0) return [];
  const warnings = certificates.flatMap(({ id, remainingMs }): Finding[] => {
    const seen = describeExpiry(remainingMs);
    return seen === undefined ? [] : [{ what: `Certificate of broker ${id}`, level: 'warn', seen, advice: certificateAdvice }];
  });
  if (warnings.length > 0) return warnings;
  const daysOf = ({ remainingMs }: CertificateExpiry) => Math.floor(remainingMs / dayMs);
  return [{ what: 'Certificates', level: 'ok', seen: `valid for at least ${Math.min(...certificates.map(daysOf))} days` }];
}

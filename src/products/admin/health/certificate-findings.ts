import { certificateAdvice, describeExpiry } from '#security';
import { formatBrokerIds } from '#text';
import { type Finding, unknown } from './finding.ts';

const dayMs = 86_400_000;

/** When the certificate of a broker expires. */
export interface CertificateExpiry {
  readonly id: number;
  /** Milliseconds until the certificate expires. Undefined if the TLS handshake has failed. */
  readonly remainingMs: number | undefined;
}

/** Warns about certificates that expire within 30 days. Clients cannot connect to a broker with an expired certificate. */
export function certificateFindings(certificates: readonly CertificateExpiry[]): Finding[] {
  if (certificates.length === 0) return [unknown('Certificates', 'no broker is reachable')];
  const warnings = certificates.flatMap(({ id, remainingMs }): Finding[] => {
    const seen = remainingMs === undefined ? undefined : describeExpiry(remainingMs);
    return seen === undefined ? [] : [{ what: `Certificate of broker ${id}`, level: 'warn', seen, advice: certificateAdvice }];
  });
  const silent = certificates.filter(({ remainingMs }) => remainingMs === undefined).map(({ id }) => id);
  if (silent.length > 0) return [...warnings, unknown('Certificates', `the TLS handshake with ${formatBrokerIds(silent)} failed`)];
  if (warnings.length > 0) return warnings;
  const daysOf = ({ remainingMs }: CertificateExpiry) => Math.floor(remainingMs! / dayMs);
  return [{ what: 'Certificates', level: 'ok', seen: `valid for at least ${Math.min(...certificates.map(daysOf))} days` }];
}

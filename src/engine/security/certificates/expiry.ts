import { pluralize } from '#text';

const dayMs = 86_400_000;

/** The log, /readyz and `doctor` warn this long before a certificate expires. */
export const certificateWarningMs = 30 * dayMs;

export const certificateAdvice =
  'Renew the file in ssl.keystore.location. A broker with --secure does that itself, if a broker with ca-key.pem is running.';

/** Describes a certificate that needs a warning, such as "expires in 12 days". Undefined if it is valid for long enough. */
export function describeExpiry(remainingMs: number): string | undefined {
  if (remainingMs >= certificateWarningMs) return undefined;
  return remainingMs <= 0 ? 'has expired' : `expires in ${pluralize(Math.floor(remainingMs / dayMs), 'day')}`;
}

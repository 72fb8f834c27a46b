/** The login module class of each SASL mechanism, relative to the package org.apache.kafka.common.security. */
export const loginModules = {
  PLAIN: 'plain.PlainLoginModule',
  'SCRAM-SHA-256': 'scram.ScramLoginModule',
  'SCRAM-SHA-512': 'scram.ScramLoginModule',
  OAUTHBEARER: 'oauthbearer.OAuthBearerLoginModule',
} as const;

/** Formats `sasl.jaas.config` for a client of this mechanism. */
export function formatJaasConfig(mechanism: keyof typeof loginModules, options: Readonly<Record<string, string>>): string {
  const values = Object.entries(options).map(([name, value]) => ` ${name}="${value.replaceAll(/["\\]/g, '\\$&')}"`);
  return `org.apache.kafka.common.security.${loginModules[mechanism]} required${values.join('')};`;
}

/** Formats settings as a Java properties file. */
export function formatProperties(settings: Readonly<Record<string, string>>): string {
  // Escape all non-ASCII characters, because Java reads these files as ISO 8859-1.
  const escapeValue = (value: string) =>
    value
      .replaceAll('\\', '\\\\')
      .replaceAll('\n', '\\n')
      .replace(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return Object.entries(settings)
    .map(([name, value]) => `${name}=${escapeValue(value)}\n`)
    .join('');
}

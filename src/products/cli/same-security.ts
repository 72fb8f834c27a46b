import { CliError } from './cli-error.ts';
import { exitCodes } from './exit-codes.ts';

/** The environment variables that replace the security flags in containers. */
export const securityVariables = { secure: 'KAFKA_LITE_SECURE', insecure: 'KAFKA_LITE_INSECURE' } as const;

/** Whether the brokers that a command starts authenticate their clients, and whether the user has explicitly turned that off. */
export interface StartSecurity {
  readonly isSecure: boolean;
  readonly insecure: boolean;
}

/** Prevents serving the data of a secure cluster without authentication by accident. @throws CliError */
export function requireSameSecurity(source: string, { isSecure, insecure }: StartSecurity): void {
  if (isSecure || insecure) return;
  throw new CliError(
    `${source} is from a secure cluster, but everybody could read it here. Add --secure, or your own security settings.`,
    exitCodes.usage,
    {
      help: `To serve it without logins, add --insecure. In a container, set ${securityVariables.secure}=true or ${securityVariables.insecure}=true.`,
    },
  );
}

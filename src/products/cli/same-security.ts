import { CliError } from './cli-error.ts';
import { exitCodes } from './exit-codes.ts';

/** The environment variables that containers use instead of the security flags. */
export const securityVariables = { secure: 'KAFKA_LITE_SECURE', insecure: 'KAFKA_LITE_INSECURE' } as const;

/** Whether the brokers that a command starts will authenticate clients, and whether the user has explicitly turned authentication off. */
export interface StartSecurity {
  readonly isSecure: boolean;
  readonly insecure: boolean;
}

/** Makes sure that the data of a secure cluster is not accidentally served without authentication. @throws CliError */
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

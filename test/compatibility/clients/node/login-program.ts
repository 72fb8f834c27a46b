/** The settings of a login program, in the variable LOGIN. See test/compatibility/clients/README.md. */
export interface Login {
  readonly brokers: string[];
  readonly ca: string;
  readonly cert?: string;
  readonly key?: string;
  readonly mechanism?: 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512' | 'OAUTHBEARER';
  readonly user?: string;
  readonly password?: string;
  readonly token?: string;
}

export const login = JSON.parse(process.env['LOGIN']!) as Login;

/** Runs the steps in the arguments, and prints a line for each. */
export async function runSteps(steps: {
  produce(topic: string): Promise<void>;
  consume(topic: string, group: string): Promise<void>;
}): Promise<void> {
  for (const step of process.argv.slice(2)) {
    const [kind, topic, group] = step.split(' ');
    try {
      await (kind === 'produce' ? steps.produce(topic!) : steps.consume(topic!, group!));
      console.log('ok');
    } catch (error) {
      console.log('failed', describeError(error).replaceAll('\n', ' '));
    }
  }
  process.exit(0);
}

/** @platformatic/kafka wraps the error of a broker in several others. */
function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { apiId } = error as { apiId?: string };
  const inner = error instanceof AggregateError ? error.errors : [error.cause].filter((cause) => cause !== undefined);
  return [error.message, apiId, ...inner.map(describeError)].filter(Boolean).join(': ');
}

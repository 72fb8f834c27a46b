import { type Address, NodeClock, nodePlatform } from '#platform';
import { parseAddress } from '../addresses.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { type ClientSettingsFlags, describeLogin, loginHint, readCredentials } from '../client-settings.ts';
import { bootstrapServersOf, hasBootstrapServers, usesLocalBroker } from '../common/admin-flags.ts';
import { BrokerHttp } from '../common/broker-http.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { keepProcessAlive, onStopSignals } from '../signals.ts';
import { ClusterClient } from './cluster-client.ts';
import { interactiveConsumer } from './consumer.ts';
import { InteractiveSession } from './interactive-session.ts';
import { interactiveProducer } from './producer.ts';

/** Flags of the interactive clients. */
export interface InteractiveFlags extends ClientSettingsFlags {
  meta?: string;
}

export const runProducer = (flags: InteractiveFlags) => runClient(interactiveProducer, flags);
export const runConsumer = (flags: InteractiveFlags) => runClient(interactiveConsumer, flags);

/** Runs an interactive client on stdin and stdout until it finishes or is interrupted. */
async function runClient(converse: typeof interactiveProducer, flags: InteractiveFlags): Promise<ExitCode> {
  const clock = new NodeClock();
  const proxy = proxyUrlOf(flags);
  const configured = await readCredentials(flags);
  const credentials = proxy?.isSecure ? { ...configured, tls: configured.tls ?? {} } : configured;
  const isAnonymous = credentials.tls === undefined && credentials.sasl === undefined;
  const client = new ClusterClient({
    meta: proxy?.address ?? bootstrapServerOf(flags),
    isProxy: proxy !== undefined,
    note: printNotice,
    http: new BrokerHttp({ credentials, pathPrefix: proxy?.pathPrefix }),
    loginHint: isAnonymous ? loginHint(nodePlatform().disk) : credentials.sasl === undefined ? '' : await describeLogin(flags),
  });
  const releaseProcess = keepProcessAlive();
  let session: InteractiveSession | undefined;
  try {
    return await new Promise<ExitCode>((resolve, reject) => {
      onStopSignals(clock, { onFirstSignal: resolve, onRepeatedSignal: resolve });
      // A closed stdout (as with `head`) is not an error.
      process.stdout.on('error', () => resolve(exitCodes.ok));
      const streams = { input: process.stdin, output: process.stdout, errors: process.stderr };
      session = new InteractiveSession(streams, () => {
        print('\n');
        resolve(exitCodes.interrupted);
      });
      converse(session, client, clock).then(resolve, reject);
    });
  } finally {
    session?.close();
    client.close();
    releaseProcess();
  }
}

/**
 * Returns the address in --meta. Without that flag, returns the first bootstrap server in --command-config or KAFKA_BOOTSTRAP_SERVERS.
 * Default: localhost:8080. @throws CliError, UsageError
 */
function bootstrapServerOf(flags: InteractiveFlags): Address {
  if (flags.meta !== undefined) return parseAddress('--meta', flags.meta);
  if (hasBootstrapServers(flags) || usesLocalBroker(flags)) return bootstrapServersOf(flags)[0]!;
  throw new CliError('--meta is missing. Use for example --meta=localhost:8080, or set KAFKA_BOOTSTRAP_SERVERS.', exitCodes.usage);
}

/** The URL of a reverse proxy. */
export interface ProxyUrl {
  readonly address: Address;
  readonly isSecure: boolean;
  /** Empty, or a path such as `/kafka`. */
  readonly pathPrefix: string;
}

/** Parses --meta if it is a URL, such as `https://example.org/kafka`. @throws UsageError */
function proxyUrlOf({ meta = '' }: InteractiveFlags): ProxyUrl | undefined {
  if (!/^https?:\/\//i.test(meta)) return undefined;
  if (!URL.canParse(meta)) throw new UsageError('--meta', meta, 'not a URL', 'Use for example https://example.org/kafka');
  const { protocol, hostname, port, pathname } = new URL(meta);
  const isSecure = protocol === 'https:';
  const address = { host: hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(port) || (isSecure ? 443 : 80) };
  return { address, isSecure, pathPrefix: pathname.replace(/\/+$/, '') };
}

import { NodeClock, nodePlatform } from '#platform';
import { describeLogin, loginHint, readCredentials } from '../client-settings.ts';
import { BrokerHttp } from '../common/broker-http.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { keepProcessAlive, onStopSignals } from '../signals.ts';
import { ClusterClient } from './cluster-client.ts';
import { interactiveConsumer } from './consumer.ts';
import { bootstrapServerOf, type InteractiveFlags, proxyUrlOf } from './interactive-flags.ts';
import { InteractiveSession } from './interactive-session.ts';
import { interactiveProducer } from './producer.ts';

const interactiveClients = { producer: interactiveProducer, consumer: interactiveConsumer };

/** Runs an interactive client on stdin and stdout until it finishes or is interrupted. */
export async function runClient(kind: keyof typeof interactiveClients, flags: InteractiveFlags): Promise<ExitCode> {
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
      interactiveClients[kind](session, client, clock).then(resolve, reject);
    });
  } finally {
    session?.close();
    client.close();
    releaseProcess();
  }
}

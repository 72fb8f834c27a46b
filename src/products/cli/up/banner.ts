import { formatAddress } from '#platform';
import { quoteForShell } from '#util';
import type { ClusterPlan } from './up-options.ts';

/** The text that `up` prints when all brokers are ready. */
export function readyMessage(
  { brokers, dataDirectory, isDurable, advertisedHost, securityFiles, bucket, controlUrl }: ClusterPlan,
  logFile?: string,
  stop = 'Ctrl-C',
): string {
  const addresses = brokers.map(({ port }) => `localhost:${port}`);
  const url = `${securityFiles === undefined ? 'http' : 'https'}://${addresses[0]}`;
  const clientSettings = securityFiles?.path('clientSettings');
  // A restored cluster may have no client settings file. Its admin user comes from the backup, so no broker knows the admin's password.
  const aboutSettings =
    securityFiles?.find('clientSettings') === undefined
      ? 'missing, because the admin existed before: copy the old file here, and restart'
      : 'with the password of the admin';
  const durability =
    dataDirectory === undefined
      ? ['Data               IN MEMORY ONLY: ALL DATA IS LOST when the cluster stops (remove --memory to keep it)']
      : [
          `Data               ${dataDirectory}`,
          isDurable
            ? 'Durability         acknowledged records survive a power failure (fdatasync before each acknowledgement)'
            : 'Durability         log.flush.mode=os: acknowledged records survive a process crash, but not a power failure',
        ];
  const connection = clientSettings === undefined ? `-b ${addresses[0]}` : `--command-config=${quoteForShell(clientSettings)}`;
  // The example commands depend on the platform, because no curl command with a JSON body works in both cmd.exe and PowerShell.
  const firstCommands =
    clientSettings === undefined && process.platform !== 'win32'
      ? [
          `Create a topic     curl -d '{"name":"test","partitions":3}' ${url}/v1/topics`,
          `Send a message     curl -d Hello ${url}/v1/topics/test/records`,
          `Read it back       curl ${url}/v1/topics/test/records`,
        ]
      : [
          `Create a topic     kafka-lite-cluster topic create test ${connection}`,
          `Send a message     echo Hello | kafka-lite-cluster produce test ${connection}`,
          `Read it back       kafka-lite-cluster consume test --exit ${connection}`,
        ];
  const lines = [
    `${brokers.length === 1 ? '1 broker is' : `${brokers.length} brokers are`} ready.`,
    '',
    `Bootstrap servers  ${addresses.join(',')}`,
    ...(advertisedHost === undefined
      ? []
      : [`Advertised         ${brokers.map(({ port }) => formatAddress({ host: advertisedHost, port })).join(',')}`]),
    `HTTP               ${url} (in a browser: the web console)`,
    `Schema registry    ${url}`,
    ...(controlUrl === undefined ? [] : [`Control for tests  ${controlUrl}`]),
    ...durability,
    ...(logFile === undefined ? [] : [`Log                ${logFile}`]),
    ...(bucket === undefined ? [] : [`Bucket             ${bucket}`]),
    '',
    ...(clientSettings === undefined ? [] : [`Client settings    ${clientSettings} (${aboutSettings})`]),
    ...firstCommands,
    `Stop               ${stop}`,
  ];
  return `\n${lines.map((line) => (line === '' ? '' : `  ${line}`)).join('\n')}\n\n`;
}

/** The ready message as one line of JSON. */
export function readyMessageAsJson(
  { brokers, dataDirectory, isDurable, advertisedHost, securityFiles, controlUrl }: ClusterPlan,
  logFile?: string,
): string {
  const url = `${securityFiles === undefined ? 'http' : 'https'}://localhost:${brokers[0]!.port}`;
  return `${JSON.stringify({
    ready: true,
    bootstrapServers: brokers.map(({ port }) => `localhost:${port}`).join(','),
    http: url,
    schemaRegistryUrl: url,
    controlUrl,
    brokers: brokers.map(({ id, port }) => ({ id, address: `localhost:${port}` })),
    dataDirectory: dataDirectory ?? null,
    durable: isDurable,
    logFile,
    ...(advertisedHost === undefined ? {} : { advertisedHost }),
    ...(securityFiles && { clientSettings: securityFiles.path('clientSettings') }),
  })}\n`;
}

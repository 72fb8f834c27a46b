import type { Command } from 'commander';
import { nodePlatform } from '#platform';
import { addBrokerOptions } from './broker-flags.ts';
import type { BrokerFlags } from './broker-options.ts';
import { type ExitCode, exitCodesHelp } from './exit-codes.ts';

/** Adds the `broker` command. */
export function addBrokerCommand(program: Command, done: (code: ExitCode) => void): void {
  const broker = addBrokerOptions(
    program
      .command('broker')
      .description('start one broker; with --peers it forms or joins a cluster')
      .option('--id <number>', 'id of this broker, unique in the cluster')
      .option('--port <port>', 'port for Kafka clients, HTTP and the other brokers')
      .option('--peers <host:port,...>', 'the other brokers (default: none, for a single-broker cluster)')
      .option('--data <dir>', 'data directory (default: ./kafka-lite-data/<id>)'),
    {
      advertise: [
        '--advertise <host[:port]>',
        'address that clients and other brokers connect to (default for clients: the address that they connected to; default for brokers: the first --listen address, or localhost)',
      ],
      config: 'Kafka broker setting',
      logLevel: 'info',
    },
  )
    .option('--join [file]', 'join a secure cluster with the output of `join-token`, from this file, KAFKA_LITE_JOIN or a prompt')
    .option('--json', 'print one line of JSON when the broker is running, for scripts');
  broker
    .addOption(broker.createOption('--supervised').hideHelp())
    .addHelpText(
      'after',
      `
Prints "Broker <ID> running on :<port>" on stdout when the broker can serve requests, or after 1.5 s if it is still waiting for other
brokers. With --init, it prints the line only when the file is applied. Logs go to stderr.
SIGINT (Ctrl-C) or SIGTERM shuts the broker down cleanly. A second signal stops it immediately.

Examples, one per terminal, in any order:
  kafka-lite-cluster broker --id=1 --port=8080 --peers=localhost:8081,localhost:8082
  kafka-lite-cluster broker --id=2 --port=8081 --peers=localhost:8080,localhost:8082
  kafka-lite-cluster broker --id=3 --port=8082 --peers=localhost:8080,localhost:8081
${exitCodesHelp({ 0: 'clean shutdown (Ctrl-C, SIGTERM)', 3: null, 4: null, 130: 'interrupted twice', 143: 'terminated twice' })}`,
    )
    .action(async (flags: BrokerFlags & { json?: boolean }) => {
      const { emptyEnvironment, loadEnvironment } = await import('./settings.ts');
      const { hostEnvironment } = await import('./host-environment.ts');
      const { loadBrokerSettings } = await import('./security/broker-settings.ts');
      const { estimateClusterSize } = await import('./broker-options.ts');
      const { loadInit } = await import('./load-init.ts');
      const { checkBucket, checkBucketFlags, openBrokerBucket } = await import('./broker-bucket.ts');
      const { isSecureBroker, readSecurityFlags, requireRestoredSecurity } = await import('./security/security-choice.ts');
      await checkBucketFlags(flags);
      const restore = flags.restoreIfEmpty ? await import('./backup/restore-if-empty.ts') : undefined;
      restore?.checkRestoreIfEmpty(flags, flags.join !== undefined);
      const host = hostEnvironment();
      const platform = nodePlatform();
      const plain = await loadEnvironment(host.environment, flags.config);
      const { variables, lateRefusal, leave } =
        flags.supervised || (plain === emptyEnvironment && flags.properties === undefined)
          ? { variables: plain, lateRefusal: undefined, leave: undefined }
          : await (await import('./container/load.ts')).loadContainerSettings(flags, host, platform);
      const size = () => estimateClusterSize(flags, platform.disk, variables, host);
      const { init, environment } = await loadInit(flags.init, variables, { disk: platform.disk, environment: host.environment, size });
      const { settings, certificates } = await loadBrokerSettings(flags, platform, environment, host);
      if (!settings.isSupervised) (await import('./heap-limit.ts')).restartWithHeapLimit(settings.properties);
      restore?.checkRestoreIfEmpty(flags, settings.peers.length > 0);
      const security = { isSecure: isSecureBroker(settings), ...readSecurityFlags(flags, host.environment) };
      if (restore?.needsRestore(platform.disk, [settings.directory!]))
        await restore.restoreIfEmpty(flags, { brokers: [settings], ...settings, security }, platform);
      requireRestoredSecurity(platform.disk, [settings.directory], security);
      const { runBroker } = await import('./run-broker.ts');
      const opened = await openBrokerBucket(flags, settings.directory === undefined ? [] : [settings.directory], platform.disk);
      try {
        const bucket = await checkBucket(opened, platform, settings);
        done(await runBroker(settings, { asJson: flags.json, certificates, init, lateRefusal, bucket }));
      } finally {
        opened.bucket?.store.close();
      }
      await leave?.();
    });
}

import { addBucketFlags, addExpiryFlags, type BucketFlags, type ExpiryFlags } from '../common/bucket-flags.ts';
import { collectValues } from '../common/command-help.ts';
import { addLogLevelFlag } from '../common/log-level-flag.ts';
import type { Command } from '../parser.ts';

/** The flags that `broker` and `up` share. */
export interface SharedBrokerFlags extends BucketFlags, ExpiryFlags {
  data?: string;
  memory?: boolean;
  listen?: string[];
  advertise?: string;
  config?: string[];
  properties?: string;
  init?: string;
  logLevel: string;
  restoreIfEmpty?: boolean;
  secure?: boolean;
  insecure?: boolean;
}

/** Help texts of options that `broker` and `up` describe differently. */
export interface BrokerOptionTexts {
  readonly advertise: readonly [flags: string, description: string];
  readonly config: string;
  /** The default log level. */
  readonly logLevel: string;
}

/** Adds the options that `broker` and `up` share. */
export function addBrokerOptions(command: Command, { advertise, config, logLevel }: BrokerOptionTexts): Command {
  command
    .option('--memory', 'keep all data in memory only')
    .option('--listen <host>', 'address to listen on (default: loopback only; repeatable)', collectValues)
    .option(...advertise)
    .option('--secure', 'use TLS, passwords and ACLs; creates certificates and an admin user on the first start')
    .option('--insecure', 'let everyone who can reach the port read, write and delete all data')
    .option('--config <name=value>', `${config} (repeatable)`, collectValues)
    .option('--properties <file>', 'properties file with broker settings')
    .option('--init <file>', 'YAML or JSON file with the topics, settings, users, ACLs and records to start with (or KAFKA_LITE_INIT)');
  addBucketFlags(command, 'back up continuously to this bucket').option(
    '--restore-if-empty',
    'without any data, first restore the cluster from --bucket',
  );
  return addLogLevelFlag(addExpiryFlags(command), logLevel);
}

import { hideSecret, quoteForShell } from '#util';
import { guardTranslation } from '../own-command.ts';

/**
 * Maps each of Kafka's tools to our equivalent commands. Within a tool, each key is an option or an action, and the first matching key
 * wins. The empty key always matches. TOPIC and GROUP are replaced with the values that the user has typed.
 */
export const ownCommands: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  cub: { '': 'doctor' },
  'kafka-acls': {
    '--remove': 'acl remove --user=USER --topic=TOPIC',
    '--list': 'acl list',
    '': 'acl add --user=USER --allow=OPERATIONS --topic=TOPIC',
  },
  'kafka-broker-api-versions': { '': 'cluster status' },
  'kafka-cluster': { unregister: 'cluster retire ID', '': 'cluster status' },
  'kafka-configs': {
    clients: 'quota --help',
    ips: 'quota --help',
    '--client': 'quota --help',
    '--ip': 'quota --help',
    brokers: 'config describe broker default',
    '--alter': 'config set topic TOPIC SETTING=VALUE',
    '': 'config describe topic TOPIC',
  },
  'kafka-console-consumer': { '': 'consume TOPIC' },
  'kafka-console-producer': { '': 'produce TOPIC' },
  'kafka-consumer-groups': {
    '--all-groups': 'group list',
    '--describe': 'group describe GROUP',
    '--reset-offsets': 'group reset GROUP',
    '--delete-offsets': 'group delete-offsets GROUP',
    '--delete': 'group delete GROUP',
    '': 'group list',
  },
  'kafka-delete-records': { '': 'topic empty --help' },
  'kafka-features': { '': '--help' },
  'kafka-get-offsets': { '': 'topic describe TOPIC' },
  'kafka-leader-election': { unclean: 'topic recover', UNCLEAN: 'topic recover', '': 'cluster balance --dry-run' },
  'kafka-log-dirs': { '': 'topic describe' },
  'kafka-metadata-quorum': {
    'add-controller': 'config set broker default controller.quorum.target.voters=COUNT',
    'remove-controller': 'cluster retire ID --dry-run',
    '': 'quorum describe',
  },
  'kafka-reassign-partitions': { '--verify': 'cluster status', '--list': 'cluster status', '': 'cluster balance --dry-run' },
  'kafka-run-class': {
    'kafka.tools.GetOffsetShell': 'topic describe TOPIC',
    'org.apache.kafka.tools.GetOffsetShell': 'topic describe TOPIC',
    '': '--help',
  },
  'kafka-server-start': { '': 'broker --help' },
  'kafka-storage': { '': 'broker --help' },
  'kafka-topics': {
    '--create': 'topic create TOPIC',
    '--config': 'config set topic TOPIC SETTING=VALUE',
    '--alter': 'topic alter TOPIC',
    '--delete': 'topic delete TOPIC',
    '--describe': 'topic describe TOPIC',
    '': 'topic list',
  },
};

/**
 * The options that mean the same in Kafka's tool and in our command. Other options are not copied, because they may mean something else, or
 * contain secrets.
 */
const sharedOptions: Readonly<Record<string, RegExp>> = {
  'group describe': /^--(members|state)$/,
  'group reset':
    /^--(topic|all-topics|to-(earliest|latest|offset|datetime|current)|shift-by|by-duration|from-file|dry-run|execute|export)$/,
  'group delete-offsets': /^--topic$/,
  'topic create': /^--(partitions|replication-factor|config|if-not-exists)$/,
  'topic alter': /^--partitions$/,
};

/** Translates the command line of one of Kafka's tools to the command of this program that does the same. */
export function findOwnCommand(tool: string, args: readonly string[]): string {
  const words = args.flatMap((arg) => /^(--[^=]+)=(.*)$/s.exec(arg)?.slice(1) ?? [arg]);
  const valueAt = (index: number) => (index < 0 || /^-\D/.test(words[index + 1] ?? '') ? undefined : words[index + 1]);
  const [, template = '--help'] = Object.entries(ownCommands[tool] ?? {}).find(([key]) => key === '' || words.includes(key)) ?? [];
  if (template.endsWith('--help')) return `kafka-lite-cluster ${template}`;
  const command = template.replace(/\b(TOPIC|GROUP)\b/, (name) => {
    const at = words.findIndex((word) => word === `--${name.toLowerCase()}` || word === '--entity-name');
    return quoteForShell(valueAt(at) ?? name);
  });
  const shared = sharedOptions[template.split(' ', 2).join(' ')];
  const options = words.flatMap((word, index) => {
    if (!shared?.test(word)) return [];
    const value = valueAt(index);
    return [value === undefined ? word : `${word}=${quoteForShell(hideSecret(value))}`];
  });
  return guardTranslation(['kafka-lite-cluster', command, ...options].join(' '), args);
}

import { pluralize } from '#text';
import { type Description, mergeDescriptions } from './description.ts';
import { type ReadContext, readDescription } from './read-description.ts';
import { InitError } from './source.ts';

const variable = 'KAFKA_CREATE_TOPICS';

/**
 * Reads KAFKA_CREATE_TOPICS as the Docker image wurstmeister/kafka does. Each entry has the form
 * `name:partitions:replicas[:cleanup.policy]`. Entries are separated by commas, or by one of the characters in
 * KAFKA_CREATE_TOPICS_SEPARATOR. An invalid entry causes only a warning, because the wurstmeister image also starts in that case.
 */
export function readCreateTopicsVariable(context: ReadContext): Description {
  const { [variable]: text = '', KAFKA_CREATE_TOPICS_SEPARATOR: given } = context.environment;
  // Remove Bash's `$'...'` quoting, because the documentation of the wurstmeister/kafka image uses it to set a line break as the separator.
  const separators = [...(given || ',').replace(/^\$*'(.*)'$/s, '$1').replaceAll('\\n', '\n'), '\n'];
  const unquoted = text.trim().replace(/^(["'])(.*)\1$/s, '$2');
  const entries = separators.reduce((parts, separator) => parts.flatMap((part) => part.split(separator)), [unquoted]);
  return mergeDescriptions(...entries.flatMap((entry) => (entry.trim() === '' ? [] : readEntry(entry.trim(), context))));
}

function readEntry(entry: string, context: ReadContext): Partial<Description> {
  const [name = '', partitions, replicas, rest = ''] = entry.split(':').map((part) => part.trim());
  // Accept further `--config` settings in the last field. Users append them there, because the wurstmeister/kafka image passes this field
  // to a shell.
  const [policy, ...more] = rest.split(/\s+--config[= ]\s*/);
  const config = Object.fromEntries([...(policy ? [['cleanup.policy', policy]] : []), ...more.map((setting) => setting.split(/=(.*)/))]);
  const toNumber = (field: string | undefined) => (field ? (/^\d+$/.test(field) ? Number(field) : field) : undefined);
  const { brokers = Number.POSITIVE_INFINITY } = context;
  const isTooMany = Number(replicas) > brokers;
  const topic = { partitions: toNumber(partitions), replicationFactor: isTooMany ? undefined : toNumber(replicas), config };
  const note = `${variable}: ${entry}: only ${pluralize(brokers, 'broker')} can be expected, so the topic gets the default number of replicas.`;
  try {
    return { ...readDescription({ topics: { [name]: topic } }, context, [variable]), notes: isTooMany ? [note] : [] };
  } catch (error) {
    if (!(error instanceof InitError)) throw error;
    const problem = error.message.replaceAll(`${variable}.topics.`, '').replaceAll('\n', ' ');
    return { notes: [`${variable}: ignored ${entry}: ${problem} The format is name:partitions:replicas[:cleanup.policy].`] };
  }
}

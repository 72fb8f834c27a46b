import { scramMechanisms } from '#admin';
import { type FormattedUser, saveFormattedUsers } from '#container';
import { nodePlatform } from '#platform';
import { print, printNotice } from '../print.ts';
import { parsePairs, splitList, type Tool, UnsupportedError } from './tool.ts';

/**
 * The paths of the properties files that other Kafka images generate from environment variables. In our image, these files exist only if
 * the user has mounted them.
 */
const generatedFiles = /^\/(etc\/kafka|opt(\/bitnami)?\/kafka\/config)(\/kraft)?\/(kafka|server)\.properties$/;

/** `kafka-server-start FILE`. */
export const serverStartTool: Tool = {
  options: 'override=',
  async run(args) {
    const files = args.words.filter((file) => !generatedFiles.test(file) || nodePlatform().disk.stat(file) !== undefined);
    return ['broker', ...files.map((file) => `--properties=${file}`), ...args.all('override').map((setting) => `--config=${setting}`)];
  },
};

/** `kafka-storage random-uuid` and `format`. */
export const storageTool: Tool = {
  options: 't= cluster-id= c= config= g ignore-formatted s standalone N no-initial-controllers r= release-version= S= add-scram=',
  async run(args) {
    const [action] = args.words;
    if (action === 'random-uuid') return void print(`${nodePlatform().random.uuid()}\n`);
    if (action !== 'format') throw new UnsupportedError('any action but format and random-uuid');
    printNotice('note: nothing to format, because a broker formats its data directory when it first starts.');
    const users = args.all('add-scram', 'S').map(parseUser);
    if (users.length > 0) await leaveUsersForBroker(users);
  },
};

/** Saves users, so that the broker of this container adds them when it starts. Prints their names. */
export async function leaveUsersForBroker(users: readonly FormattedUser[]): Promise<void> {
  await saveFormattedUsers(nodePlatform().disk, users);
  printNotice(`note: a broker that starts in this container adds the users: ${[...new Set(users.map(({ name }) => name))].join(', ')}.`);
}

/** Parses `SCRAM-SHA-256=[name=alice,password=secret]`. Both values may be in double quotes. */
function parseUser(text: string): FormattedUser {
  const pair = parsePairs([text]);
  const mechanism = scramMechanisms.find((each) => each in pair);
  if (mechanism === undefined) throw new UnsupportedError(`--add-scram without ${scramMechanisms.join(' or ')}`);
  const { name, password } = parsePairs(splitList(pair[mechanism]));
  if (name === undefined || password === undefined) throw new UnsupportedError('--add-scram without name and password');
  const unquote = (value: string) => value.replace(/^"(.*)"$/s, '$1');
  return { name: unquote(name), mechanism, password: unquote(password) };
}

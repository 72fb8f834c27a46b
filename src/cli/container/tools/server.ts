import { nodePlatform } from '#platform';
import { print, printNotice } from '../../print.ts';
import { type Tool, UnsupportedError } from './tool.ts';

/** The properties files that other images generate from their variables. Here they exist only if the user has mounted them. */
const generatedFiles = /^\/(etc\/kafka|opt(\/bitnami)?\/kafka\/config)(\/kraft)?\/(kafka|server)\.properties$/;

/** `kafka-server-start FILE`. */
export const serverStartTool: Tool = {
  options: 'override=',
  ownCommand: 'broker',
  async run(args) {
    const files = args.words.filter((file) => !generatedFiles.test(file) || nodePlatform().disk.stat(file) !== undefined);
    return ['broker', ...files.map((file) => `--properties=${file}`), ...args.all('override').map((setting) => `--config=${setting}`)];
  },
};

/** `kafka-storage random-uuid` and `format`. */
export const storageTool: Tool = {
  options: 't= cluster-id= c= config= g ignore-formatted s standalone N no-initial-controllers r= release-version=',
  ownCommand: 'broker',
  async run({ words: [action] }) {
    if (action === 'random-uuid') print(`${nodePlatform().random.uuid()}\n`);
    else if (action === 'format') printNotice('note: nothing to format, because a broker formats its data directory when it first starts.');
    else throw new UnsupportedError('any action but format and random-uuid');
  },
};

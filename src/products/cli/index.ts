/** The command-line interface. src/main.ts calls `run`, which parses the arguments and executes one command. */
export { run } from './program.ts';

import { createInterface, type Interface } from 'node:readline';
import { decodeLines, LineSplitter } from '#client';
import { InvalidTextError } from '#text';
import { escapeControlCharacters, escapeTerminalSequences } from '#util';

/** Maximum number of input lines to buffer. When the buffer is full, the session stops reading from the pipe. */
const maxBufferedLines = 1_000;

/** The input and output streams of an interactive client. */
export interface SessionStreams {
  input: NodeJS.ReadableStream & { isTTY?: boolean };
  output: NodeJS.WritableStream & { isTTY?: boolean };
  errors: NodeJS.WritableStream;
}

/**
 * Prompts for lines and prints output, on a terminal (with line editing and history) or a pipe. Lines that arrive before the next
 * prompt are buffered in order.
 */
export class InteractiveSession {
  /** True on a terminal, where the user can correct invalid input. */
  readonly isTerminal: boolean;
  readonly #streams: SessionStreams;
  readonly #readline: Interface | undefined;
  /** Why the input has ended early. */
  #failure: InvalidTextError | undefined;
  readonly #lines: string[] = [];
  #ended = false;
  #waiting: ((line: string | undefined) => void) | undefined;

  /** @param onInterrupt called on Ctrl-C, because a terminal in raw mode sends no SIGINT */
  constructor(streams: SessionStreams, onInterrupt: () => void) {
    this.#streams = streams;
    this.isTerminal = Boolean(streams.input.isTTY && streams.output.isTTY);
    if (this.isTerminal) {
      this.#readline = createInterface({ input: streams.input, output: streams.output, terminal: true });
      this.#readline.on('line', (line) => this.#receiveLine(line));
      this.#readline.on('close', () => this.#end());
      this.#readline.on('SIGINT', onInterrupt);
    } else {
      this.#readPipe();
    }
  }

  #readPipe(): void {
    const splitter = new LineSplitter();
    let number = 1;
    const receive = (split: () => Buffer | undefined) => {
      if (this.#ended) return;
      try {
        for (const line of decodeLines(split())) {
          this.#receiveLine(line.replace(/\r$/, ''));
          number++;
        }
      } catch (error) {
        if (!(error instanceof InvalidTextError)) throw error;
        this.#failure = new InvalidTextError('stdin', number, error.problem);
        this.#end();
      }
    };
    this.#streams.input.on('data', (chunk: Buffer) => receive(() => splitter.wholeLines(chunk)));
    this.#streams.input.on('end', () => {
      receive(() => splitter.rest());
      this.#end();
    });
  }

  /** Prints the prompt and returns the next line without its line break, or undefined at the end of input. @throws InvalidTextError */
  async prompt(prompt: string): Promise<string | undefined> {
    const line = await this.#nextLine(prompt);
    if (line === undefined && this.#failure !== undefined) throw this.#failure;
    return line;
  }

  #nextLine(prompt: string): Promise<string | undefined> {
    if (this.#readline !== undefined && !this.#ended) {
      this.#readline.setPrompt(prompt);
      this.#readline.prompt();
    } else {
      this.#streams.output.write(prompt);
    }
    const line = this.#lines.shift();
    if (line !== undefined) {
      if (this.isTerminal) this.#streams.output.write(`${line}\n`);
      if (this.#lines.length < maxBufferedLines / 2) this.#resumeInput();
      return Promise.resolve(line);
    }
    if (this.#ended) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#waiting = resolve;
    });
  }

  /**
   * Prints a line on stdout. Resolves when the stream has room for the next line. On a terminal, control characters other than line breaks and
   * tabs are escaped, because messages are untrusted.
   */
  printLine(line: string): Promise<void> {
    const { output } = this.#streams;
    if (output.write(`${output.isTTY ? escapeTerminalSequences(line) : line}\n`)) return Promise.resolve();
    return new Promise((resolve) => {
      output.once('drain', resolve);
    });
  }

  /** Prints a line on stderr. */
  printNotice(line: string): void {
    this.#streams.errors.write(`${escapeControlCharacters(line)}\n`);
  }

  /** Stops reading input and restores the terminal. */
  close(): void {
    if (this.#readline === undefined) this.#streams.input.pause();
    else this.#readline.close();
    this.#end();
  }

  #receiveLine(line: string): void {
    const waiting = this.#waiting;
    if (waiting !== undefined) {
      this.#waiting = undefined;
      waiting(line);
      return;
    }
    this.#lines.push(line);
    if (this.#lines.length >= maxBufferedLines) (this.#readline ?? this.#streams.input).pause();
  }

  #resumeInput(): void {
    if (!this.#ended) (this.#readline ?? this.#streams.input).resume();
  }

  #end(): void {
    this.#ended = true;
    this.#waiting?.(undefined);
    this.#waiting = undefined;
  }
}

/**
 * Finds how many states of a pattern can be active at once in RE2. The time per character depends on this number, and not on the total
 * number of states.
 */

/** The search can take exponential time, so it gives up after this many states. */
const maxSteps = 40_000;
const allCharacters = (1n << 128n) - 1n;

interface State {
  readonly id: number;
  /** One bit for each ASCII character that this state matches. Undefined if the state reads no character. */
  readonly characters: bigint | undefined;
  readonly isStartOfText: boolean;
  readonly next: State[];
}

/** Creates the automaton states for a part of a pattern, and returns the first state. `next` is the state that follows the part. */
type Part = (next: State) => State;

const gaveUp = Symbol('gave up');

/**
 * Measures the width of a pattern: the maximum number of automaton states that can be active at once.
 * @param tokens see `patternTokens`
 * @returns the width, or Infinity if it is unknown, and the number of steps that the search took
 */
export function measureWidth(tokens: readonly string[]): { readonly width: number; readonly steps: number } {
  const automaton = new Automaton(tokens);
  try {
    const width = automaton.findWidth();
    return { width, steps: automaton.steps };
  } catch (error) {
    if (error !== gaveUp) throw error;
    return { width: Infinity, steps: automaton.steps };
  }
}

/**
 * A Thompson automaton (NFA), as RE2 builds it. Where this model is inexact, it accepts more texts than RE2. So it never underestimates the
 * number of active states.
 */
class Automaton {
  steps = 0;
  readonly #tokens: readonly string[];
  readonly #classes = new Map<string, bigint>();
  #at = 0;
  #stateCount = 0;

  constructor(tokens: readonly string[]) {
    this.#tokens = tokens;
  }

  /** Returns the maximum number of states that can be active at once. Visits every set of states that some input text can reach. */
  findWidth(): number {
    const start = this.#alternatives()(this.#state([]));
    if (this.#at < this.#tokens.length) throw gaveUp;
    // Group the characters that belong to the same character classes, because they cause the same transitions.
    let alphabet = [allCharacters];
    for (const bits of this.#classes.values()) alphabet = alphabet.flatMap((group) => [group & bits, group & ~bits]).filter(Boolean);
    const seen = new Set<string>();
    const pending = [this.#closure([start], true)];
    let width = 0;
    for (const states of pending) {
      width = Math.max(width, states.length);
      const reading = states.filter(({ characters }) => characters !== undefined);
      for (const group of alphabet) {
        this.#spend(1 + reading.length);
        const matching = reading.filter(({ characters }) => (characters! & group) !== 0n);
        const key = String.fromCharCode(...matching.map(({ id }) => id).sort((a, b) => a - b));
        if (seen.has(key)) continue;
        seen.add(key);
        // A match can start at any character.
        pending.push(this.#closure([start, ...matching.flatMap(({ next }) => next)], false));
      }
    }
    return width;
  }

  #closure(first: readonly State[], isAtStart: boolean): State[] {
    const states = new Set(first);
    for (const { characters, isStartOfText, next } of states)
      if (characters === undefined && (isAtStart || !isStartOfText)) for (const state of next) states.add(state);
    this.#spend(states.size);
    return [...states];
  }

  #alternatives(): Part {
    const parts: Part[] = [];
    while (!['|', ')', undefined].includes(this.#tokens[this.#at])) parts.push(this.#repeated(this.#atom()));
    const sequence: Part = (next) => parts.reduceRight((after, part) => part(after), next);
    if (this.#tokens[this.#at] !== '|') return sequence;
    this.#at++;
    const others = this.#alternatives();
    return (next) => this.#state([sequence(next), others(next)]);
  }

  #atom(): Part {
    const token = this.#tokens[this.#at++]!;
    if (token === '^' || token === '$') return (next) => this.#state([next], undefined, token === '^');
    if (token.startsWith('(')) {
      const inner = this.#alternatives();
      if (this.#tokens[this.#at++] !== ')') throw gaveUp;
      return token === '(?:' ? inner : (next) => this.#state([inner(this.#state([next]))]);
    }
    if (!this.#classes.has(token)) {
      this.#spend(200);
      this.#classes.set(token, charactersOf(token));
    }
    return (next) => this.#state([next], this.#classes.get(token));
  }

  #repeated(part: Part): Part {
    const token = (this.#tokens[this.#at] ?? '').replace(/(?<=.)\?$/, '');
    const count = token === '*' ? '{0,}' : token === '+' ? '{1,}' : token === '?' ? '{0,1}' : token;
    const [, min, max = min] = /^\{(0|[1-9]\d*)(?:,(0|[1-9]\d*|))?\}$/.exec(count) ?? [];
    if (min === undefined) return part;
    this.#at++;
    return (next) => {
      this.#spend(Number(min));
      let first = next;
      if (max === '') {
        first = this.#state([next]);
        first.next.push(part(first));
      } else for (let index = Number(min); index < Number(max); index++) first = this.#state([part(first), next]);
      for (let index = 0; index < Number(min); index++) first = part(first);
      return first;
    };
  }

  #state(next: State[], characters?: bigint, isStartOfText = false): State {
    this.#spend(4);
    return { id: this.#stateCount++, characters, isStartOfText, next };
  }

  #spend(steps: number): void {
    if ((this.steps += steps) > maxSteps) throw gaveUp;
  }
}

/** A token that can match non-ASCII characters counts as matching all characters. */
function charactersOf(token: string): bigint {
  const isAscii = /^[ -~]+$/.test(token);
  const isClass = /^\[(?!\^|:)(?:[^\\[\]]|\\[dw\W])+\]$/.test(token);
  if (isAscii && (isClass || /^(?:\\[dw\W]|[^\\.*+?[{])$/.test(token))) {
    try {
      const expression = new RegExp(token);
      let bits = 0n;
      for (let code = 0; code < 128; code++) if (expression.test(String.fromCharCode(code))) bits |= 1n << BigInt(code);
      return bits;
    } catch {
      throw gaveUp;
    }
  }
  if (/^(?:\.|\\[sSDW]|\[\^?(?:[^\\[\]^]|\\.)(?:[^\\[\]]|\\.)*\])$/.test(token)) return allCharacters;
  throw gaveUp;
}

/** A deliberate bug that the simulator must detect. */
export interface Mutant {
  readonly breaks: string;
  /** Use only the `replace` functions of this file, and keep all state inside this call. Otherwise the bug leaks into later runs. */
  plant(): void;
}

const undoSteps: (() => void)[] = [];

/** Plants a mutant, and removes it again when `work` has ended. Calls must not overlap. */
export async function withMutant<T>(mutant: Mutant, work: () => Promise<T>): Promise<T> {
  try {
    mutant.plant();
    return await work();
  } finally {
    for (const undo of undoSteps.splice(0).reverse()) undo();
  }
}

// biome-ignore lint/suspicious/noExplicitAny: a method of any class
type Method = (this: any, ...args: any[]) => any;

/** Replaces a method of a class. `make` receives the original method and returns the new one. */
export function replaceMethod(prototype: object, name: string, make: (original: Method) => Method): void {
  const original = Reflect.get(prototype, name) as Method | undefined;
  if (typeof original !== 'function')
    throw new Error(`${prototype.constructor.name} has no method ${name}. If it was renamed, update simulator/mutants/.`);
  replaceProperty(prototype, name, { writable: true, value: make(original) });
}

/** Replaces a getter of a class. `make` receives the original getter and returns the new one. */
// biome-ignore lint/suspicious/noExplicitAny: a property of any class
export function replaceGetter(prototype: object, name: string, make: (original: Method) => (this: any) => unknown): void {
  // The getter may be inherited.
  let owner: object | null = prototype;
  while (owner !== null && !Object.hasOwn(owner, name)) owner = Object.getPrototypeOf(owner);
  const original = owner === null ? undefined : Object.getOwnPropertyDescriptor(owner, name)?.get;
  if (original === undefined)
    throw new Error(`${prototype.constructor.name} has no getter ${name}. If it was renamed, update simulator/mutants/.`);
  replaceProperty(prototype, name, { get: make(original) });
}

/** Replaces a value in a table of constants. */
export function replaceValue<T extends object>(table: T, name: keyof T, value: unknown): void {
  replaceProperty(table, name, { value });
}

function replaceProperty(owner: object, name: PropertyKey, replacement: PropertyDescriptor): void {
  const original = Object.getOwnPropertyDescriptor(owner, name);
  undoSteps.push(() => (original === undefined ? Reflect.deleteProperty(owner, name) : Object.defineProperty(owner, name, original)));
  Object.defineProperty(owner, name, { configurable: true, ...replacement });
}

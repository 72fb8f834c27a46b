import { rejectFatalFakeTimers } from '#platform';
import { OptionError } from './option-error.ts';
import type { Rule } from './rules.ts';

/** The rule for each parameter, by name and in parameter order. A name that starts with `...` takes all remaining arguments. */
export type Parameters = Readonly<Record<string, Rule>>;

interface Method {
  readonly parameters: Parameters;
}

type MethodsOf<Class, Result> = { [Name in keyof Class]: Class[Name] extends (...args: never[]) => Result ? Name : never }[keyof Class] &
  string;

/** The parameters of all public methods of a class. The code does not compile if a method has no entry. */
interface Methods<Class> {
  /** Methods that return a promise. For an invalid argument, they reject the promise instead of throwing. */
  readonly waiting: Record<MethodsOf<Class, Promise<unknown>>, Method>;
  readonly immediate: Record<Exclude<MethodsOf<Class, unknown>, MethodsOf<Class, Promise<unknown>>>, Method>;
}

/**
 * Wraps the methods of a class, so that each call checks its arguments and checks that the cluster is open. Call this function once, from
 * the class's static block.
 */
export function checkMethods<Class extends object>(
  prototype: Class,
  { waiting, immediate }: Methods<NoInfer<Class>>,
  clusterOf: (instance: Class) => { checkOpen(method: string): void },
): void {
  const methods = prototype as Record<string, (this: Class, ...args: unknown[]) => unknown>;
  for (const [name, { parameters }] of Object.entries<Method>({ ...immediate, ...waiting })) {
    const method = methods[name]!;
    function checked(this: Class, ...args: unknown[]) {
      if (name !== 'close') clusterOf(this).checkOpen(name);
      checkArguments(name, parameters, args);
      if (name in waiting) rejectFatalFakeTimers();
      return method.apply(this, args);
    }
    async function rejecting(this: Class, ...args: unknown[]) {
      return await checked.apply(this, args);
    }
    methods[name] = name in waiting ? rejecting : checked;
  }
}

/** @throws OptionError that names the method and the parameter */
function checkArguments(method: string, parameters: Parameters, args: readonly unknown[]): void {
  const names = Object.keys(parameters);
  for (const [index, name] of names.entries()) {
    if (name.startsWith('...')) {
      parameters[name]!(args.slice(index).flat(), `${method}(): ${name.slice(3)}`);
      return;
    }
    parameters[name]!(args[index], `${method}(): ${name}`);
  }
  // Allow surplus arguments for methods without parameters, because these methods are also used as callbacks.
  const surplus = names.length === 0 ? -1 : args.findIndex((value, index) => index >= names.length && value !== undefined);
  if (surplus !== -1)
    throw new OptionError(
      `${method}(): argument ${surplus + 1}`,
      args[surplus],
      'too many arguments',
      `Call ${method}(${names.join(', ')})`,
    );
}

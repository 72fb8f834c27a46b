/**
 * Validation rules for the arguments of the public API, because JavaScript callers have no type check. The rules are hand-written, because
 * a schema library would slow down every start.
 */
import { builtInTypeOf } from '#util';
import { suggestNames } from './names.ts';
import { OptionError } from './option-error.ts';

/** Checks a value. @param name the argument or option, for the message. @throws OptionError */
export type Rule = (value: unknown, name: string) => void;

/** A rule for each field of a type. */
export type Fields<Type> = { readonly [Name in keyof Type]-?: Rule };

/** Creates a validation rule. @param expected describes the valid values. The error message is "must be " followed by this text */
export function rule(expected: string, accepts: (value: unknown) => boolean, fix?: string): Rule {
  return (value, name) => {
    if (!accepts(value)) throw new OptionError(name, value, `must be ${expected}`, fix);
  };
}

export const text = rule('a non-empty string', (value) => typeof value === 'string' && value !== '');
export const flag = rule('true or false', (value) => typeof value === 'boolean');
export const milliseconds = rule('0 or more milliseconds', (value) => typeof value === 'number' && value >= 0);
export const abortSignal = rule('an AbortSignal', (value) => hasMethods(value, ['throwIfAborted', 'addEventListener']));
/** Accepts any value. Use this rule for values that are validated elsewhere. For example, the code in init/ validates the topics. */
export const checkedElsewhere: Rule = () => {};

export function integer(min: number, max?: number): Rule {
  return rule(
    max === undefined ? `an integer of at least ${min}` : `an integer from ${min} to ${max}`,
    (value) => Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= (max ?? Number.POSITIVE_INFINITY),
  );
}

export function oneOf(...values: readonly (string | boolean)[]): Rule {
  const texts = values.map((value) => (typeof value === 'string' ? `'${value}'` : String(value)));
  return rule(`${texts.slice(0, -1).join(', ')} or ${texts.at(-1)}`, (value) => values.includes(value as string));
}

/** Like {@link oneOf}, for a list of names that is too long for an error message. The message suggests similar names instead. */
export function nameIn(names: readonly string[], problem: string): Rule {
  return (value, name) => {
    if (names.includes(value as string)) return;
    throw new OptionError(name, value, problem, suggestNames(typeof value === 'object' ? 'object' : String(value), names));
  };
}

export function optional(check: Rule): Rule {
  return (value, name) => {
    if (value !== undefined) check(value, name);
  };
}

/** Accepts one value, or an array of values. */
export function oneOrMore(check: Rule): Rule {
  return (value, name) => {
    if (!Array.isArray(value)) check(value, name);
    else for (const [index, element] of value.entries()) check(element, `${name}[${index}]`);
  };
}

/** Accepts an object with any keys. */
export function mapOf(check: Rule): Rule {
  return (value, name) => {
    for (const [key, element] of entriesOf(value, name)) check(element, `${name}.${key}`);
  };
}

/**
 * Accepts an object whose fields are all optional. Rejects unknown fields, because a misspelled option would be ignored silently.
 * @param checkTogether checks combinations of fields, after each field is known to be valid
 */
export function options<Type>(fields: Fields<Type>, checkTogether?: (value: Type, name: string) => void): Rule {
  return (value, name) => {
    for (const [key, element] of entriesOf(value, name || 'options')) {
      const path = name === '' ? key : `${name}.${key}`;
      if (!Object.hasOwn(fields, key)) throw new OptionError(path, element, 'unknown option', suggestNames(key, Object.keys(fields)));
      if (element !== undefined) fields[key as keyof Type](element, path);
    }
    checkTogether?.(value as Type, name);
  };
}

export function hasMethods(value: unknown, names: readonly string[]): boolean {
  return names.every((name) => typeof Object(value)[name] === 'function');
}

function entriesOf(value: unknown, name: string): [string, unknown][] {
  if (builtInTypeOf(value) !== 'Object' && builtInTypeOf(value) !== 'Module') throw new OptionError(name, value, 'must be an object');
  return Object.entries(value as object);
}

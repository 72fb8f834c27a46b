import { shortText } from '#util';

/**
 * An invalid option or argument. The message names the option, its value, the rule and the fix, for example `port=80: the port is in use. Choose
 * another one.`
 */
export class OptionError extends Error {
  readonly code = 'INVALID_OPTION';

  constructor(message: string);
  constructor(name: string, value: unknown, rule: string, fix?: string);
  constructor(name: string, value?: unknown, rule?: string, fix?: string) {
    super(
      rule === undefined
        ? name
        : `${name}=${describeValue(value)}: ${rule}.${fix === undefined ? '' : ` ${fix}${fix.endsWith('?') ? '' : '.'}`}`,
    );
    this.name = 'OptionError';
  }
}

/** Describes a value for an error message. Omits the content of objects, because it may be large or contain a password. */
function describeValue(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(shortText(value));
  if (typeof value === 'function') return '() => …';
  if (Array.isArray(value)) return '[…]';
  return typeof value === 'object' && value !== null ? '{…}' : String(value);
}

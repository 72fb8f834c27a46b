/**
 * An invalid option. The message names the option, its value, the rule and the fix, for example `port=80: the port is in use. Choose
 * another one.`
 */
export class OptionError extends Error {
  constructor(message: string);
  constructor(name: string, value: unknown, rule: string, fix?: string);
  constructor(name: string, value?: unknown, rule?: string, fix?: string) {
    const valueText = typeof value === 'string' ? JSON.stringify(value) : typeof value === 'object' ? '{…}' : value;
    super(rule === undefined ? name : `${name}=${valueText}: ${rule}.${fix === undefined ? '' : ` ${fix}${fix.endsWith('?') ? '' : '.'}`}`);
    this.name = 'OptionError';
  }
}

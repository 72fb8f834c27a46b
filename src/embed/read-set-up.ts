import { fileURLToPath } from 'node:url';
import {
  type Description,
  explainUnusedAccess,
  InitError,
  mergeDescriptions,
  type ReadContext,
  readDescription,
  readInitFile,
} from '#init';
import { builtInTypeOf, NodeDisk } from '#platform';
import { OptionError } from './option-error.ts';
import type { ClusterOptions } from './options.ts';

/** What a cluster starts with, and returns to in a reset. */
export interface SetUp {
  /** Has only the users and ACLs that the brokers check. */
  readonly description: Description;
  /** The options, with the settings, users and ACLs of `init`. */
  readonly options: ClusterOptions;
}

/** Combines the options `init`, `topics`, `config` and `security`. The last three win. @throws OptionError */
export async function readSetUp(options: ClusterOptions, brokers: number): Promise<SetUp> {
  const { init, topics, config, security } = options;
  const file = typeof init === 'string' ? init : init !== undefined && isUrl(init) ? fileURLToPath(init.href) : undefined;
  const described =
    file === undefined
      ? readOptions(init, { brokers }, ['init'])
      : await readInitFile(file, contextOf({ brokers })).catch((error: unknown) => Promise.reject(toOptionError(error)));
  const allUsers = [...described.users.map(({ name }) => name), ...Object.keys(security?.users ?? {})];
  const access = readOptions({ users: security?.users, acls: security?.acls }, { allUsers }, ['security']);
  const all = mergeDescriptions(described, readOptions({ topics }, { brokers }), access);
  const merged = { ...options, config: { ...Object.fromEntries(described.config), ...config } };
  if (security === undefined) {
    const unused = explainUnusedAccess(all, { checksPasswords: false, checksAcls: false }, 'Add security: {} to the options');
    return { description: { ...all, users: [], acls: [], notes: [...all.notes, ...unused] }, options: merged };
  }
  const users = Object.fromEntries(all.users.map(({ name, password }) => [name, password]));
  return {
    description: security.login === 'certificate' ? { ...all, users: [] } : all,
    options: { ...merged, security: { ...security, users, ...(all.acls.length > 0 && { acls: security.acls ?? [] }) } },
  };
}

function isUrl(init: object | null): init is { readonly href: string } {
  return builtInTypeOf(init) === 'URL';
}

/** Validates options that have the keys of an init file. @throws OptionError */
export function readOptions(input: unknown, context: Partial<ReadContext> = {}, path: readonly string[] = []): Description {
  try {
    return readDescription(input, contextOf(context), path);
  } catch (error) {
    throw toOptionError(error);
  }
}

function contextOf(context: Partial<ReadContext>): ReadContext {
  return { disk: new NodeDisk(), environment: process.env, ...context };
}

/** Converts an InitError, so that users need to know only one class. Returns other errors unchanged. */
export function toOptionError(error: unknown): unknown {
  return error instanceof InitError ? new OptionError(error.message) : error;
}
